package io.bowline.raft.examples.counter;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TransferOutcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Parses and runs the commands typed at a node's terminal, using [RaftAdmin].
final class AdminConsole {
  static final String HELP =
      """
      members | cancel | transfer [ID] | backup FILE
      add ID HOST:PORT | add-learner ID HOST:PORT | replace OLD ID HOST:PORT | move ID HOST:PORT
      promote ID | demote ID | remove ID | remove-learner ID | describe ID PRIORITY [ATTRIBUTE...]
      set session-seconds|sessions|replies-per-session|reply-bytes|lease-millis NUMBER
      raise-feature-level LEVEL | raise-application-level LEVEL
      membership changes accept --at=INDEX --within=SECONDS --within-bytes=BYTES --force\
      """;

  private final RaftNode<?, ?> node;
  private final Consumer<String> progress;

  AdminConsole(RaftNode<?, ?> node, Consumer<String> progress) {
    this.node = node;
    this.progress = progress;
  }

  /// Runs a command line. The future yields the text to print, including for errors.
  CompletableFuture<String> execute(String line) {
    CompletableFuture<String> answer;
    try {
      answer = run(line);
    } catch (IllegalArgumentException | ArithmeticException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer.exceptionally(e -> {
      Throwable cause = e instanceof CompletionException ? e.getCause() : e;
      return "error: " + (cause == null ? e : cause.getMessage()) + "; type help for usage";
    });
  }

  private CompletableFuture<String> run(String line) {
    RaftAdmin admin = node.admin().onProgress(throttledProgressListener());
    List<String> words = new ArrayList<>();
    for (String word : line.trim().split("\\s+", -1)) {
      if (word.startsWith("--")) {
        admin = with(admin, word);
      } else {
        words.add(word);
      }
    }
    if (words.equals(List.of("help"))) {
      return completedFuture(HELP);
    } else if (words.equals(List.of("members"))) {
      return node.status().thenApply(MembershipFormatter::format);
    } else if (words.equals(List.of("cancel"))) {
      admin.cancel();
      return completedFuture("cancelled this node's pending membership change, if any");
    }
    if (words.size() == 2 && words.get(0).equals("backup")) {
      return BackupFileWriter.write(admin, Path.of(words.get(1)));
    }
    if (!words.isEmpty() && words.get(0).equals("transfer") && words.size() <= 2) {
      return (words.size() == 1 ? admin.transfer() : admin.transfer(id(words, 1)))
          .thenApply(AdminConsole::formatTransfer);
    }
    return changeMembership(admin, words).thenApply(AdminConsole::format);
  }

  /// Returns a listener that prints a new member's progress in catching up with the log. It prints
  /// at most once per second, because the leader reports progress on every heartbeat.
  private Consumer<CatchUp> throttledProgressListener() {
    AtomicLong lastPrintedNanos = new AtomicLong(System.nanoTime());
    return now -> {
      if (System.nanoTime() - lastPrintedNanos.get() >= TimeUnit.SECONDS.toNanos(1)) {
        lastPrintedNanos.set(System.nanoTime());
        progress.accept(MembershipFormatter.format(now));
      }
    };
  }

  private static RaftAdmin with(RaftAdmin admin, String option) {
    String value = option.substring(option.indexOf('=') + 1);
    return switch (option.split("=", 2)[0]) {
      case "--force" -> admin.forced();
      case "--at" -> admin.at(Long.parseLong(value));
      case "--within" -> admin.within(Duration.ofSeconds(Long.parseLong(value)));
      case "--within-bytes" -> admin.withinBytes(Long.parseLong(value));
      default -> throw new IllegalArgumentException("unknown option " + option);
    };
  }

  private static CompletableFuture<MembershipOutcome> changeMembership(
      RaftAdmin admin, List<String> words) {
    String name = words.isEmpty() ? "" : words.get(0);
    if (name.equals("describe") && words.size() > 2) {
      return admin.describe(
          id(words, 1), Integer.parseInt(words.get(2)), words.subList(3, words.size()));
    }
    return switch (name + "/" + (words.size() - 1)) {
      case "add/2" -> admin.add(id(words, 1), words.get(2));
      case "add-learner/2" -> admin.addLearner(id(words, 1), words.get(2));
      case "replace/3" -> admin.replace(id(words, 1), id(words, 2), words.get(3));
      case "move/2" -> admin.move(id(words, 1), words.get(2));
      case "promote/1" -> admin.promote(id(words, 1));
      case "demote/1" -> admin.demote(id(words, 1));
      case "remove/1" -> admin.remove(id(words, 1));
      case "remove-learner/1" -> admin.removeLearner(id(words, 1));
      case "set/2" -> set(admin, words.get(1), Long.parseLong(words.get(2)));
      case "raise-feature-level/1" -> admin.raiseFeatureLevel(Integer.parseInt(words.get(1)));
      case "raise-application-level/1" ->
          admin.raiseApplicationLevel(Integer.parseInt(words.get(1)));
      default ->
          throw new IllegalArgumentException("invalid command '" + String.join(" ", words) + "'");
    };
  }

  private static NodeId id(List<String> words, int at) {
    return NodeId.of(words.get(at));
  }

  /// Changes one group setting. Settings are stored with the membership, so the change applies only
  /// if the membership's log index is still the one that was read. It therefore cannot overwrite a
  /// concurrent change.
  private static CompletableFuture<MembershipOutcome> set(RaftAdmin admin, String name, long to) {
    return admin
        .members()
        .thenCompose(
            read -> admin.at(read.index()).set(with(read.membership().settings(), name, to)));
  }

  private static GroupSettings with(GroupSettings old, String name, long to) {
    long lifetime = old.sessionLifetimeNanos();
    int sessions = old.maxSessions();
    int replies = old.maxRepliesPerSession();
    long bytes = old.maxReplyBytes();
    long lease = old.leaseBoundNanos();
    switch (name) {
      case "session-seconds" -> lifetime = Duration.ofSeconds(to).toNanos();
      case "sessions" -> sessions = Math.toIntExact(to);
      case "replies-per-session" -> replies = Math.toIntExact(to);
      case "reply-bytes" -> bytes = to;
      case "lease-millis" -> lease = Duration.ofMillis(to).toNanos();
      default -> throw new IllegalArgumentException("unknown setting " + name);
    }
    return new GroupSettings(
        lifetime, sessions, replies, bytes, lease, old.featureLevel(), old.applicationLevel());
  }

  private static String formatTransfer(TransferOutcome outcome) {
    return switch (outcome) {
      case TransferOutcome.Done done -> "done: " + done.leader() + " leads in term " + done.term();
      case TransferOutcome.Refused refused ->
          "refused " + refused.reason() + ": " + refused.message();
      case TransferOutcome.Unknown unknown -> "unknown: " + unknown.reason();
    };
  }

  private static String format(MembershipOutcome outcome) {
    return switch (outcome) {
      case MembershipOutcome.Done done ->
          "done at index " + done.index() + ": " + format(done.membership());
      case MembershipOutcome.Conflict other ->
          "conflict with index " + other.index() + ": " + format(other.membership());
      case MembershipOutcome.Refused refused ->
          "refused " + refused.reason() + ": " + refused.message();
      case MembershipOutcome.Unknown unknown ->
          "unknown: " + unknown.reason() + "; retry on the leader with --at=" + unknown.readIndex();
    };
  }

  private static String format(Membership members) {
    return members.members().stream().map(m -> m.id() + " " + m.role()).collect(joining(", "));
  }
}
