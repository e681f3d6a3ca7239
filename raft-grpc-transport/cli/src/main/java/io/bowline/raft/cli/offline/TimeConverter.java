package io.bowline.raft.cli.offline;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import picocli.CommandLine;

/// Converts a time with a zone, as ISO 8601 or PostgreSQL writes it.
final class TimeConverter implements CommandLine.ITypeConverter<Instant> {
  @Override
  public Instant convert(String text) {
    String iso =
        text.strip()
            .replaceFirst("^([\\d-]{10}) +", "$1T")
            .replaceFirst("(?i) *(UTC|GMT)$", "Z")
            .replaceFirst(" +([-+])", "$1")
            .replaceFirst("([-+]\\d\\d)(\\d\\d)$", "$1:$2");
    try {
      return OffsetDateTime.parse(iso).toInstant();
    } catch (DateTimeParseException _) {
      boolean lacksZone = iso.matches("[\\d-]{10}T[\\d:.]{5,}");
      throw new CommandLine.TypeConversionException(
          "'%s' is %s: write %sZ for UTC, or give an offset, as in %3$s+01:00"
              .formatted(
                  text,
                  lacksZone ? "ambiguous without a time zone" : "invalid",
                  lacksZone ? iso : "2027-01-05T09:29:00"));
    }
  }
}
