package io.bowline.raft.spring;

import java.util.Map;
import org.springframework.context.ApplicationContext;
import org.springframework.expression.spel.standard.SpelExpressionParser;

/// The state of the `bowline` health indicator, whose types differ in Spring Boot 3 and 4.
record HealthReport(String status, Map<?, ?> details) {
  static final String BEAN = "bowlineHealthIndicator";

  static HealthReport of(ApplicationContext context) {
    SpelExpressionParser parser = new SpelExpressionParser();
    Object health = parser.parseExpression("health()").getValue(context.getBean(BEAN));
    return new HealthReport(
        parser.parseExpression("status.code").getValue(health, String.class),
        parser.parseExpression("details").getValue(health, Map.class));
  }
}
