package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reply;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RenewalsTest {
  private static final LocalDate START = LocalDate.parse("2031-01-31");

  @Test
  void renewsOnTheDueDateAndOnlyOnce() {
    var renewals = Renewals.SERVICE.inMemory();
    renewals.call(Renewals.SUBSCRIBE, new Renewals.Due(START, "ada"));

    assertThat(renewals.call(Renewals.RENEW, START.minusDays(1))).isFalse();
    assertThat(renewals.call(Renewals.RENEW, START)).isTrue();
    assertThat(renewals.call(Renewals.RENEW, START)).isFalse();
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void catchesUpWithTheCalendarAfterAnOutage() throws Exception {
    var now = new AtomicReference<>(Instant.parse("2031-01-31T00:00:00Z"));
    InstantSource source = now::get;
    var task = Renewals.task(source.withZone(ZoneOffset.UTC), Duration.ofMillis(50));
    try (var nodes =
        LocalCluster.start(
            3,
            node ->
                node.group(Renewals.SERVICE)
                    .admit(
                        (submitter, command) -> submitter.isMember() || !command.is(Renewals.RENEW))
                    .whileLeader(task))) {
      nodes
          .client()
          .submitAndWait(Renewals.SUBSCRIBE, new Renewals.Due(START, "ada"))
          .orElseThrow();
      awaitInvoices(nodes, "[2031-01-31]");
      assertThat(nodes.client().submitAndWait(Renewals.RENEW, START.plusYears(1)))
          .isInstanceOf(Outcome.NotCommitted.class);

      nodes.nodes().forEach(nodes::stop);
      now.set(Instant.parse("2031-04-29T23:59:00Z"));
      nodes.nodes().forEach(nodes::restart);

      awaitInvoices(nodes, "[2031-01-31, 2031-02-28, 2031-03-31]");
    }
  }

  private static void awaitInvoices(LocalCluster<Command, Reply> nodes, String dates) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(nodes.client().readAndWait(Renewals.INVOICE_DATES, "ada"))
                .isInstanceOfSatisfying(
                    Outcome.Committed.class,
                    read -> assertThat(read.orElseThrow()).isEqualTo(dates)));
  }
}
