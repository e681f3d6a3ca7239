package io.bowline.raft.spring;

import io.bowline.raft.RaftSettings;
import io.bowline.raft.model.internal.Units;
import java.time.Duration;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConversionFailedException;

/**
 * Lets the durations in {@link BowlineProperties} use the formats that Spring refuses but the other
 * Bowline settings accept, such as {@code 1.5s} or a trailing space.
 */
final class DurationBindHandler extends AbstractBindHandler {
  DurationBindHandler(BindHandler parent) {
    super(parent);
  }

  @Override
  public Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    if (target.getType().resolve() == Duration.class
        && RaftSettings.keys().contains(name.toString())
        && error instanceof ConversionFailedException failed
        && failed.getValue() instanceof String text) {
      return Units.parseDuration(text);
    }
    return super.onFailure(name, target, context, error);
  }
}
