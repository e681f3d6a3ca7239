package io.bowline.raft.examples.recipes;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The commands and queries of [MetadataService]. The constructors validate, so the leader refuses
/// a malformed request before it reaches the log.
public final class MetadataApi {
  public static final int MAX_KEY_LENGTH = 1_024;
  public static final int MAX_KEY_DEPTH = 16;
  public static final int MAX_VALUE_LENGTH = 16_384;

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Put.class, name = "put"),
    @JsonSubTypes.Type(value = Delete.class, name = "delete"),
    @JsonSubTypes.Type(value = Published.class, name = "published"),
    @JsonSubTypes.Type(value = Tick.class, name = "tick")
  })
  public sealed interface Command {}

  /// Sets a key.
  ///
  /// @param ttlMillis deletes the key after this time, unless it is set again; null for no limit
  /// @param ifRevision the revision that the key must have, where 0 means absent; null for any
  public record Put(String key, String value, @Nullable Long ttlMillis, @Nullable Long ifRevision)
      implements Command {
    public Put {
      requireKey(key);
      requireAtMost("the value's length", value.length(), MAX_VALUE_LENGTH);
      requireUnicode("the value", value);
    }

    public Put(String key, String value) {
      this(key, value, null, null);
    }
  }

  public record Delete(String key) implements Command {
    public Delete {
      requireKey(key);
    }
  }

  /// Records that the changes up to a revision have been published. Only members may send it.
  public record Published(long revision) implements Command {}

  public record Tick() implements Command {}

  public enum Status {
    OK,
    /// The key has another revision than the command needs, or is absent.
    CONFLICT,
    /// Too many changes are not published yet.
    BACKLOG_FULL
  }

  /// After `CONFLICT`, the revision is the key's. Otherwise it is the store's.
  public record Result(Status status, long revision) {}

  /// A key as of a revision. The value is null if the key is absent.
  public record Version(long revision, String key, @Nullable String value) {}

  /// Selects the keys under a directory, such as "jobs/", or all keys for "".
  public record Since(String directory, long revision) {
    public Since {
      requireKey(directory);
      if (!directory.isEmpty() && !directory.endsWith("/")) {
        throw new IllegalArgumentException("directory '" + directory + "' must end with a slash");
      }
    }

    /// Returns the request that continues after a reply. Pass this method to `follow`.
    public Since after(Changes reply) {
      return new Since(directory, reply.revision());
    }
  }

  /// A page of changes in revision order.
  ///
  /// @param revision the revision to pass to the next query
  /// @param forgotten whether changes were discarded, so that the caller must list the keys again
  public record Changes(List<Version> events, long revision, boolean forgotten) {}

  /// Selects the keys that start with a prefix and follow the key `after`, if given.
  public record Page(String prefix, @Nullable String after) {
    public Page {
      requireKey(prefix);
    }
  }

  /// A page of keys as of a revision. To see every later change, watch from the first page's.
  public record Listing(List<Version> keys, long revision) {}

  public static final Codec<Command> COMMANDS = json(Command.class);
  public static final Codec<Result> RESULTS = json(Result.class);
  public static final Codec<Version> VERSIONS = json(Version.class);

  /// Returns a key's current version, which has revision 0 if the key is absent.
  public static final QueryType<String, Version> GET = QueryType.of("get", Codec.utf8(), VERSIONS);

  public static final QueryType<Page, Listing> LIST =
      QueryType.of("list", json(Page.class), json(Listing.class));

  public static final QueryType<Since, Changes> CHANGES =
      QueryType.of("changes", json(Since.class), json(Changes.class))
          .waitingOn(
              Since::directory, (_, reply) -> reply.forgotten() || !reply.events().isEmpty());

  /// Returns the last published revision, and ignores its request.
  public static final QueryType<String, Long> PUBLISHED =
      QueryType.of("published", Codec.utf8(), Codec.int64());

  private MetadataApi() {}

  private static <T> Codec<T> json(Class<T> type) {
    return JacksonCodec.stable(type);
  }

  private static void requireKey(String key) {
    requireAtMost("the key's length", Objects.requireNonNull(key, "key").length(), MAX_KEY_LENGTH);
    requireAtMost("the key's depth", key.chars().filter(c -> c == '/').count(), MAX_KEY_DEPTH);
    requireUnicode("the key", key);
  }

  /// The tables store UTF-8, which cannot represent half of a surrogate pair.
  private static void requireUnicode(String what, String text) {
    for (int at = 0; at < text.length(); ) {
      int next = text.codePointAt(at);
      if (next >= Character.MIN_SURROGATE && next <= Character.MAX_SURROGATE) {
        throw new IllegalArgumentException(
            what + " has an unpaired surrogate at index " + at + ": use valid Unicode");
      }
      at += Character.charCount(next);
    }
  }

  private static void requireAtMost(String what, long value, int limit) {
    if (value > limit) {
      throw new IllegalArgumentException(what + " is " + value + ": use at most " + limit);
    }
  }
}
