<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d{HH:mm:ss.SSS} %-5level %msg%n%ex</pattern></encoder></appender>
  <root level="${bowline.log:-ERROR}"><appender-ref ref="console"/></root>
</configuration>
