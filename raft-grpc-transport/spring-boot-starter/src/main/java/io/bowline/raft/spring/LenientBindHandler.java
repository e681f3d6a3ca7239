package io.bowline.raft.spring;

import io.bowline.raft.RaftSettings;
import io.bowline.raft.model.internal.Units;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConverterNotFoundException;

/// Accepts three inputs that Spring cannot bind to [BowlineProperties]: a duration in a format of
/// the other Bowline settings, such as `1.5s`, an empty section of YAML, and the CLI's variable
/// `BOWLINE_TLS`.
final class LenientBindHandler extends AbstractBindHandler {
  LenientBindHandler(BindHandler parent) {
    super(parent);
  }

  @Override
  public @Nullable Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    if (target.getType().resolve() == Duration.class
        && RaftSettings.keys().contains(name.toString())
        && error instanceof ConversionFailedException failed
        && failed.getValue() instanceof String text) {
      return Units.parseDuration(text);
    }
    if (target.getType().resolve() == BowlineProperties.TlsFiles.class
        && error instanceof ConverterNotFoundException) {
      return null; // SettingsBinder reports it as an unknown key
    }
    if (error instanceof ConverterNotFoundException
        && ConfigurationPropertyName.of("bowline").isAncestorOf(name)
        && SettingsBinder.isEmpty(context.getConfigurationProperty())) {
      return null;
    }
    return super.onFailure(name, target, context, error);
  }
}
