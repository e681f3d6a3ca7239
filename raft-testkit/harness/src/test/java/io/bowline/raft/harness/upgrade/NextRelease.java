package io.bowline.raft.harness.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.campaign.MutantCompiler;
import io.bowline.raft.harness.campaign.SeededBug;
import io.bowline.raft.model.Membership;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Builds a hypothetical future release by patching a copy of the library's sources.
///
/// Its new feature level adds an entry type for session commands, a heartbeat field and a snapshot
/// section, and truncates apply timestamps to milliseconds. Each change is gated on the feature
/// level, as described in docs/design/architecture.md.
final class NextRelease {
  static final int LEVEL = Membership.FEATURE_LEVEL + 1;
  static final int ENTRY_TYPE = 7;
  static final String FIELD = "stamp";
  static final String SECTION = "section of the next release";

  /// The data formats that the hypothetical next release adds. A node may write them only after the
  /// group has committed the switch to that release's features.
  enum NewFormat {
    ENTRY,
    FIELD,
    SECTION
  }

  private static final Path ROOT = Path.of("..", "..");
  private static final String CORE = "raft-core/runtime/src/main/java/io/bowline/raft/";

  private static final String NEW_CLASS =
      """
      package io.bowline.raft.runtime;

      import io.bowline.raft.core.Effect;
      import io.bowline.raft.model.*;
      import io.bowline.raft.protocol.*;
      import java.util.*;

      final class Stamps {
        static EntryBatch on(EntryBatch batch) {
          List<EntryBatch> each = new ArrayList<>();
          for (EntryBatch.Cursor at = batch.cursor(); at.next(); ) {
            byte[] payload = new byte[at.payload().remaining()];
            at.payload().get(payload);
            EntryType type = at.type() == EntryType.SESSION_COMMAND ? EntryType.STAMPED : at.type();
            EntryId id = new EntryId(at.index(), at.term());
            each.add(EntryBatch.builder(id, 1, payload.length, at.time()).add(type, payload).build());
          }
          return EntryBatch.join(each);
        }

        static Effect.Send on(Effect.Send send) {
          return send.message() instanceof Message.Heartbeat b
              ? new Effect.Send(
                  send.to(),
                  new Message.Heartbeat(
                      b.from(), b.term(), b.replication(), b.round(), b.commit(), b.leaseNanos(), 2),
                  send.afterWrite())
              : send;
        }
      }
      """;

  private NextRelease() {}

  /// Compiles the hypothetical next release into `classes`. As a deliberate bug, it writes the
  /// formats in `early` before the group has enabled them.
  static BuildClassLoader build(Path classes, Set<NewFormat> early) throws IOException {
    List<SeededBug.Edit> edits =
        Stream.of(
                List.of(
                    edit(
                        "model/Membership",
                        "int FEATURE_LEVEL = " + Membership.FEATURE_LEVEL,
                        "int FEATURE_LEVEL = " + LEVEL)),
                entryType(early.contains(NewFormat.ENTRY) ? 1 : LEVEL),
                messageField(early.contains(NewFormat.FIELD) ? 1 : LEVEL),
                fileSection(early.contains(NewFormat.SECTION) ? 1 : LEVEL),
                changedApply(),
                exposeLevelsToEffectRunner())
            .flatMap(List::stream)
            .toList();
    Map<String, String> texts =
        new SeededBug("next release (NextRelease.java)", "", "", List.of(), edits).apply(ROOT);
    texts.put(CORE + "runtime/Stamps.java", NEW_CLASS);
    addSourcesUsingFeatureLevel(texts);
    try (MutantCompiler compiler = new MutantCompiler(builtClasses())) {
      assertThat(compiler.compile(texts, classes)).as("compiler errors").isEmpty();
    }
    return new BuildClassLoader("next release", classes);
  }

  private static List<SeededBug.Edit> entryType(int from) {
    String encoded =
        "EntryEncoder.encode(proposed.proposals(), append.first(), append.replicatedTime());";
    return List.of(
        edit(
            "protocol/EntryType",
            "  SESSION_OPEN(5),",
            "  SESSION_OPEN(5), STAMPED(" + ENTRY_TYPE + "),"),
        edit(
            "protocol/EntryValidator",
            "case SESSION_COMMAND ->",
            "case SESSION_COMMAND, STAMPED ->"),
        edit(
            "runtime/apply/ApplyCursor",
            "type == EntryType.SESSION_COMMAND",
            "type == EntryType.SESSION_COMMAND || type == EntryType.STAMPED"),
        edit(
            "runtime/EffectRunner",
            encoded,
            encoded + " if (levels.feature() >= " + from + ") batch = Stamps.on(batch);"));
  }

  private static List<SeededBug.Edit> messageField(int from) {
    String fields =
        "NodeId from, long term, int replication, long round, long commit, long leaseNanos";
    return List.of(
        edit(
            "protocol/Message",
            fields + ")\n      implements Message {",
            (fields + ", int " + FIELD + ") implements Message {")
                + ("public Heartbeat(" + fields + ") {")
                + "this(from, term, replication, round, commit, leaseNanos, 0); }"),
        edit(
            "runtime/EffectRunner",
            "outbox.send(send);",
            "outbox.send(levels.feature() >= " + from + " ? Stamps.on(send) : send);"));
  }

  private static List<SeededBug.Edit> fileSection(int from) {
    String file = "storage/snapshot/SnapshotMetadataCodec";
    String section = "\"" + SECTION + "\".getBytes()";
    return List.of(
        edit(
            file,
            "byte[] bytes = new byte[META_BYTES + ",
            ("byte[] section = meta.membership().membership().settings().featureLevel() >= " + from)
                + (" ? " + section + " : new byte[0];")
                + "byte[] bytes = new byte[section.length + META_BYTES + "),
        edit(file, ".put(membership);", ".put(membership).put(section);"),
        edit(
            file,
            "if (in.hasRemaining()) {",
            "if ((level >= "
                + LEVEL
                + " || in.hasRemaining()) && !in.equals(ByteBuffer.wrap("
                + section
                + "))) {"));
  }

  private static List<SeededBug.Edit> changedApply() {
    return List.of(
        edit(
            "runtime/apply/ApplyCursor",
            "return entries.time();",
            "return entries.time()"
                + " - (sessions.settings().featureLevel() >= "
                + LEVEL
                + " ? entries.time() % 1_000_000 : 0);"));
  }

  private static List<SeededBug.Edit> exposeLevelsToEffectRunner() {
    String file = "runtime/EffectRunner";
    return List.of(
        edit(
            file,
            "final class EffectRunner {",
            "final class EffectRunner { io.bowline.raft.runtime.state.CompatibilityLevels levels;"),
        edit("runtime/NodeComponents", "guard.onFatal(", "runner.levels = levels; guard.onFatal("));
  }

  private static SeededBug.Edit edit(String file, String find, String put) {
    String path =
        MutantCompiler.LIBRARY.stream()
            .map(sources -> sources + "io/bowline/raft/" + file + ".java")
            .filter(one -> Files.exists(ROOT.resolve(one)))
            .findFirst()
            .orElseThrow();
    return new SeededBug.Edit(path, find, put);
  }

  /// Adds every source that uses `FEATURE_LEVEL` for recompilation, because the compiler inlines
  /// that constant.
  private static void addSourcesUsingFeatureLevel(Map<String, String> texts) throws IOException {
    MutantCompiler.readLibrary(ROOT)
        .forEach((file, text) -> {
          if (text.contains("FEATURE_LEVEL")) {
            texts.putIfAbsent(file, text);
          }
        });
  }

  /// Returns this JVM's combined module path and class path.
  private static String builtClasses() {
    String modules = System.getProperty("jdk.module.path");
    String classes = System.getProperty("java.class.path");
    return modules == null ? classes : modules + File.pathSeparator + classes;
  }
}
