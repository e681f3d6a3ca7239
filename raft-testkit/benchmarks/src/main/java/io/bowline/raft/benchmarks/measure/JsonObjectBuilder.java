package io.bowline.raft.benchmarks.measure;

import java.util.Locale;

/** Builds a flat JSON object with fields in insertion order. */
public final class JsonObjectBuilder {
  private final StringBuilder text = new StringBuilder("{");

  public JsonObjectBuilder put(String name, String value) {
    return raw(name, '"' + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"');
  }

  public JsonObjectBuilder put(String name, long value) {
    return raw(name, Long.toString(value));
  }

  public JsonObjectBuilder put(String name, double value) {
    return raw(name, String.format(Locale.ROOT, "%.3f", value));
  }

  private JsonObjectBuilder raw(String name, String value) {
    text.append(text.length() == 1 ? "" : ", ").append('"').append(name).append("\": ");
    text.append(value);
    return this;
  }

  @Override
  public String toString() {
    return text + "}";
  }
}
