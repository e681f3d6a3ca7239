package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.examples.recipes.Renewals.Signup;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class RenewalsTest {
  @Test
  void renewsAtTheCustomersMidnightAndKeepsTheDayOfTheMonth() {
    var renewals = Renewals.SERVICE.inMemory();
    renewals.setNow(Instant.parse("2031-01-31T12:00:00Z"));
    renewals.call(Renewals.SUBSCRIBE, new Signup("ada", ZoneOffset.ofHours(2)));

    renewals.setNow(Instant.parse("2031-03-30T21:59:59Z"));
    assertThat(renewals.call(Renewals.INVOICE_DATES, "ada")).isEqualTo("[2031-01-31, 2031-02-28]");

    renewals.letPass(Duration.ofSeconds(1));
    assertThat(renewals.call(Renewals.INVOICE_DATES, "ada")).endsWith("2031-03-31]");
  }

  /** Each customer's first date and zone, from which the invoices at any date follow. */
  private record Model(Instant now, Map<String, OffsetDateTime> starts) {
    Model on(Instant date) {
      return new Model(date.isAfter(now) ? date : now, starts);
    }

    Model after(Command command) {
      var all = new TreeMap<>(starts);
      if (command.is(Renewals.SUBSCRIBE)) {
        Signup in = command.request(Renewals.SUBSCRIBE);
        all.putIfAbsent(in.customer(), now.atOffset(in.zone()));
      }
      return new Model(now, all);
    }

    Reply reply(Model after, Command command) {
      return command.is(Renewals.SUBSCRIBE)
          ? Renewals.SUBSCRIBE.reply(after.starts.size() > starts.size())
          : Reply.tick();
    }

    String invoiceDates(String customer) {
      OffsetDateTime start = starts.get(customer);
      return start == null
          ? "[]"
          : Stream.iterate(0, months -> months + 1)
              .map(months -> start.toLocalDate().plusMonths(months))
              .takeWhile(date -> !date.isAfter(LocalDate.ofInstant(now, start.getOffset())))
              .toList()
              .toString();
    }
  }

  private static ServiceUnderTest<Command, Reply, ?> underTest(RocksService service) {
    return ServiceUnderTest.of(service)
        .asking(random ->
            Renewals.SUBSCRIBE.command(
                new Signup("c" + random.nextInt(5), ZoneOffset.ofHours(random.nextInt(-12, 13)))))
        .explainedBy(new Model(Instant.EPOCH, Map.of()), Model::after, Model::reply)
        .advancingDate(Model::on)
        .reading(Renewals.INVOICE_DATES, random -> "c" + random.nextInt(5), Model::invoiceDates);
  }

  @Tag("slow")
  @SimTest(seeds = 2, nodes = 3, clients = 1)
  void invoicesEachMonthOnceUnderRandomFaults(SimCluster cluster) {
    cluster.run(underTest(Renewals.SERVICE));
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1)
  void reportOfAForgottenRenewalListsTheDates(SimCluster cluster) {
    RocksService forgetful =
        RocksService.of(Renewals.PLANS, Renewals.INVOICES)
            .command(Renewals.SUBSCRIBE, Renewals::subscribe)
            .timers(Renewals.DUE, (_, _) -> {})
            .scan(Renewals.INVOICE_DATES, Renewals::invoiceDates);

    assertThatThrownBy(() -> cluster.run(underTest(forgetful)))
        .hasMessageContaining("A new state machine fails after these 4 calls")
        .hasMessageContaining("set the date to 2030-");
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void firstInvoiceOnRealNodesHasTodaysDate() throws Exception {
    LocalDate before = LocalDate.ofInstant(Instant.now().minusSeconds(2), ZoneOffset.UTC);
    try (var nodes = LocalCluster.start(3, node -> node.group(Renewals.SERVICE))) {
      var client = nodes.client();
      client.submitAndWait(Renewals.SUBSCRIBE, new Signup("ada", ZoneOffset.UTC)).orElseThrow();

      assertThat(client.readAndWait(Renewals.INVOICE_DATES, "ada").orElseThrow())
          .isIn("[" + before + "]", "[" + LocalDate.now(ZoneOffset.UTC) + "]");
    }
  }
}
