package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.outcome;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a caller in the node's process receives from a state machine that replies with its state.
class LocalRepliesTest {
  private static final List<String> FROZEN = List.of("frozen");

  /// Cannot encode [#FROZEN], or any other list with that word.
  private static final Codec<List<String>> WORDS =
      Codec.of(
          words -> {
            if (words.contains("frozen")) {
              throw new IllegalArgumentException("cannot encode");
            }
            return String.join(" ", words).getBytes(UTF_8);
          },
          bytes -> new ArrayList<>(List.of(Codec.utf8().decode(bytes).split(" "))));

  private static final QueryType<String, List<String>> ALL =
      QueryType.of("all", Codec.utf8(), WORDS).waitingOn(topic -> topic, (_, _) -> true);

  private static final class Words implements QueryableStateMachine<String, List<String>> {
    private final List<String> words = new ArrayList<>();

    @Override
    public void apply(CommittedBatch<String, List<String>> batch) {
      while (batch.next()) {
        if (!batch.command().isEmpty()) {
          words.add(batch.command());
        }
        batch.reply(query(batch.command()));
      }
    }

    @Override
    public List<String> query(String query) {
      return query.equals("constant") ? FROZEN : words;
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(ALL.handledBy(this::query));
    }
  }

  private OneNodeGroups groups;
  private RaftNode<String, List<String>> node;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    groups = new OneNodeGroups(directory);
    node =
        groups
            .host(_ -> {})
            .group(GroupId.of("words"), new Words())
            .commands(Codec.utf8())
            .replies(WORDS)
            .config(OneNodeGroups.CONFIG)
            .directory(directory.resolve("words"))
            .bootstrap(OneNodeGroups.SINGLE_MEMBER);
    OneNodeGroups.commit(() -> node, "a");
  }

  @AfterEach
  void stop() {
    groups.close();
  }

  @Test
  void callerCannotChangeTheStateThroughAReply() {
    RaftSession<String, List<String>> session = committed(node.openSession());
    List<Supplier<CompletableFuture<Outcome<List<String>>>>> calls =
        List.of(
            () -> node.propose(""),
            () -> session.propose(""),
            () -> node.read(""),
            () -> node.read(ALL, ""),
            () -> node.readStale(ALL, ""),
            () -> node.await(ALL, "", Duration.ofMinutes(1)));

    for (var call : calls) {
      committed(call.get()).add("from the caller");

      assertThat(committed(node.read(""))).containsExactly("a");
    }
  }

  @Test
  void laterCommandsDoNotChangeAReply() {
    var first = node.propose("b");
    committed(node.propose("c"));

    assertThat(committed(first)).containsExactly("a", "b");
  }

  @Test
  void immutableReplyIsNotCopied() {
    assertThat(committed(node.propose("constant"))).isSameAs(FROZEN);
    assertThat(committed(node.read("constant"))).isSameAs(FROZEN);
    assertThat(committed(node.read(ALL, "constant"))).isSameAs(FROZEN);
  }

  @Test
  void replyThatCannotBeCopiedFailsOnlyItsCall() {
    assertThat(outcome(node.propose("frozen"))).isInstanceOf(Outcome.Unknown.class);
    assertThat(outcome(node.read(""))).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(committed(node.read("constant"))).isSameAs(FROZEN);
  }
}
