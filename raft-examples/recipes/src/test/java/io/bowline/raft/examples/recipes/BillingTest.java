package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.Billing.CHARGES;
import static io.bowline.raft.examples.recipes.Billing.STATEMENT;
import static io.bowline.raft.examples.recipes.Billing.SUBSCRIBE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.recipes.Billing.Answer;
import io.bowline.raft.examples.recipes.Billing.Charge;
import io.bowline.raft.examples.recipes.Billing.Invoice;
import io.bowline.raft.examples.recipes.Billing.Signup;
import io.bowline.raft.examples.recipes.Billing.Status;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class BillingTest {
  @Test
  void renewsAtTheCustomersTimeAndKeepsTheDayOfTheMonth() {
    var billing = Billing.SERVICE.inMemory();
    billing.setNow(Instant.parse("2031-01-31T12:00:00Z"));
    billing.call(SUBSCRIBE, new Signup("ada", ZoneOffset.ofHours(2)));

    billing.setNow(Instant.parse("2031-03-31T00:46:53Z")); // Her time of day is 02:46:54.
    assertThat(billing.pending(CHARGES)).containsOnlyKeys("ada/2031-01-31/1", "ada/2031-02-28/1");

    billing.letPass(Duration.ofSeconds(1));
    assertThat(billing.pending(CHARGES)).containsKey("ada/2031-03-31/1");
  }

  @Test
  void declinedChargeIsRetriedWithANewKey() {
    var billing = Billing.SERVICE.inMemory();
    billing.call(SUBSCRIBE, new Signup("ada", ZoneOffset.UTC));
    billing.complete(CHARGES, "ada/2030-01-01/1", Answer.DECLINED);

    billing.letPass(Duration.ofDays(4));
    assertThat(billing.pending(CHARGES)).containsOnlyKeys("ada/2030-01-01/2");

    billing.complete(CHARGES, "ada/2030-01-01/2", Answer.PAID);
    assertThat(billing.call(STATEMENT, "ada")).isEqualTo("[2030-01-01=PAID]");
  }

  @Test
  void unknownAnswerStartsNoNewCharge() {
    var billing = Billing.SERVICE.inMemory();
    billing.call(SUBSCRIBE, new Signup("ada", ZoneOffset.UTC));
    billing.complete(CHARGES, "ada/2030-01-01/1", Answer.UNKNOWN);

    billing.letPass(Duration.ofDays(20));
    assertThat(billing.pending(CHARGES)).isEmpty();
    assertThat(billing.call(STATEMENT, "ada")).isEqualTo("[2030-01-01=UNKNOWN]");
  }

  @Test
  void chargeThatKeepsFailingIsListedAndThenGivenUp() {
    Billing.Gateway down =
        (_, _, _) -> {
          throw new IOException("500");
        };
    var cluster = SimulatedCluster.of(1);
    var billing =
        cluster.serve(
            ServiceUnderTest.of(Billing.SERVICE)
                .performing(
                    () -> down,
                    _ -> {},
                    gateway -> Billing.charger(gateway).givingUpAfter(6, _ -> Answer.UNKNOWN)));
    billing.write(SUBSCRIBE, new Signup("ada", ZoneOffset.UTC));
    assertThat(billing.read(Billing.STUCK, "")).isEmpty();

    cluster.letPass(Duration.ofSeconds(5));
    assertThat(billing.read(Billing.STUCK, "")).matches("ada/2030-01-01/1 failures=[34]");

    cluster.letPass(Duration.ofSeconds(30));
    assertThat(billing.read(Billing.STUCK, "")).isEmpty();
    assertThat(billing.read(STATEMENT, "ada")).isEqualTo("[2030-01-01=UNKNOWN]");
  }

  /// Remembers each key, as a real gateway does. It declines some, and all of customer c0.
  static final class FakeGateway implements Billing.Gateway {
    private final Map<String, Boolean> answers = new HashMap<>();
    private final Map<String, Integer> paymentsByInvoice = new TreeMap<>();

    @Override
    public synchronized boolean charge(String key, String customer, long cents) {
      return answers.computeIfAbsent(
          key,
          _ -> {
            boolean isPaid = !customer.equals("c0") && answers.size() % 4 != 3;
            String invoice = key.substring(0, key.lastIndexOf('/'));
            paymentsByInvoice.merge(invoice, isPaid ? 1 : 0, Integer::sum);
            return isPaid;
          });
    }

    synchronized void check(RocksStateMachine<Command, Reply> billing) {
      paymentsByInvoice.forEach(
          (invoice, payments) -> assertThat(payments).as("payments of " + invoice).isLessThan(2));
      for (var bill : billing.inspect(view -> view.scan(Billing.BILLS).toList())) {
        if (bill.getValue().status() == Status.PAID) {
          String invoice = bill.getKey().customer() + "/" + bill.getKey().date();
          assertThat(paymentsByInvoice).containsEntry(invoice, 1);
        }
      }
    }
  }

  /// The invoices at any date follow from each customer's first date and zone.
  ///
  /// @param declines how often each invoice was declined
  /// @param waiting the declined invoices whose next charge has not started
  private record Model(
      Instant now,
      Map<String, OffsetDateTime> starts,
      Map<Invoice, Status> closed,
      Map<Invoice, Integer> declines,
      Set<Invoice> waiting) {
    static final Model EMPTY = new Model(Instant.EPOCH, Map.of(), Map.of(), Map.of(), Set.of());

    Model on(Instant date) {
      var left = new HashSet<>(waiting);
      left.removeIf(
          one -> isDue(one.customer(), one.date().plusDays(3L * declines.get(one)), date));
      return new Model(date.isAfter(now) ? date : now, starts, closed, declines, left);
    }

    private boolean isDue(String customer, LocalDate day, Instant date) {
      Instant midnight = day.atStartOfDay().toInstant(starts.get(customer).getOffset());
      return !midnight.plusSeconds(customer.hashCode() % 86_400).isAfter(date);
    }

    Model after(Command command) {
      var all = new TreeMap<>(starts);
      if (command.is(SUBSCRIBE)) {
        Signup in = command.request(SUBSCRIBE);
        all.putIfAbsent(in.customer(), now.atOffset(in.zone()));
      }
      return new Model(now, all, closed, declines, waiting);
    }

    Reply reply(Model after, Command command) {
      return command.is(SUBSCRIBE)
          ? SUBSCRIBE.reply(after.starts.size() > starts.size())
          : Reply.tick();
    }

    Model settled(Charge charge, Answer answer) {
      Invoice invoice = charge.invoice();
      assertThat(closed).doesNotContainKey(invoice);
      if (answer == Answer.DECLINED && charge.attempt() < 3) {
        var counts = new HashMap<>(declines);
        counts.put(invoice, charge.attempt());
        var more = new HashSet<>(waiting);
        more.add(invoice);
        return new Model(now, starts, closed, counts, more);
      }
      var all = new HashMap<>(closed);
      all.put(invoice, answer == Answer.DECLINED ? Status.UNPAID : Status.valueOf(answer.name()));
      return new Model(now, starts, all, declines, waiting);
    }

    private Stream<Invoice> invoices(String customer) {
      LocalDate first = starts.get(customer).toLocalDate();
      return Stream.iterate(0, months -> months + 1)
          .map(first::plusMonths)
          .takeWhile(day -> day.equals(first) || isDue(customer, day, now))
          .map(day -> new Invoice(customer, day));
    }

    List<String> pendingKeys() {
      return starts.keySet().stream()
          .flatMap(this::invoices)
          .filter(one -> !closed.containsKey(one) && !waiting.contains(one))
          .map(one -> one.customer() + "/" + one.date() + "/" + (declines.getOrDefault(one, 0) + 1))
          .toList();
    }

    String statement(String customer) {
      return starts.containsKey(customer)
          ? invoices(customer)
              .map(one -> one.date() + "=" + closed.getOrDefault(one, Status.OPEN))
              .toList()
              .toString()
          : "[]";
    }
  }

  private static String anyCustomer(RandomGenerator random) {
    return "c" + random.nextInt(5);
  }

  private static Command anySignup(RandomGenerator random) {
    ZoneOffset zone = ZoneOffset.ofHours(random.nextInt(-12, 13));
    return SUBSCRIBE.command(new Signup(anyCustomer(random), zone));
  }

  private static ServiceUnderTest<Command, Reply, RocksStateMachine<Command, Reply>> modelled(
      RocksService service) {
    return ServiceUnderTest.of(service)
        .asking(BillingTest::anySignup)
        .explainedBy(Model.EMPTY, Model::after, Model::reply)
        .advancingDate(Model::on)
        .completing(CHARGES, Model::settled)
        .reading(STATEMENT, BillingTest::anyCustomer, Model::statement);
  }

  @Tag("slow")
  @SimTest(seeds = 2, nodes = 3, clients = 1)
  void chargesEachInvoiceOnceUnderRandomFaults(SimCluster cluster) {
    cluster.run(
        modelled(Billing.SERVICE)
            .expectingCalls(CHARGES, Model::pendingKeys)
            .performing(FakeGateway::new, FakeGateway::check, Billing::charger));
  }

  /// Gives up at the first dropped request or result.
  private static CallPerformer<Charge, Answer> impatientCharger(FakeGateway gateway) {
    return Billing.charger(gateway).givingUpAfter(1, _ -> Answer.UNKNOWN);
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1)
  void givingUpAfterADroppedResultPaysNoInvoiceTwice(SimCluster cluster) {
    cluster.run(
        modelled(Billing.SERVICE)
            .expectingCalls(CHARGES, Model::pendingKeys)
            .performing(FakeGateway::new, FakeGateway::check, BillingTest::impatientCharger));
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1, shrinking = 0)
  void givingUpAsDeclinedChargesTwice(SimCluster cluster) {
    var careless =
        modelled(Billing.SERVICE)
            .performing(
                FakeGateway::new,
                FakeGateway::check,
                gateway -> Billing.charger(gateway).givingUpAfter(1, _ -> Answer.DECLINED));

    assertThatThrownBy(() -> cluster.run(careless))
        .hasMessageContainingAll("FAKE_SYSTEM", "payments of c");
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1, shrinking = 0)
  void retryThatStartsNoCallFailsTheRun(SimCluster cluster) {
    RocksService idle =
        RocksService.of(Billing.PLANS, Billing.BILLS)
            .command(SUBSCRIBE, Billing::subscribe)
            .timers(Billing.DUE, Billing::renew)
            .timers(Billing.RETRIES, (_, _) -> {})
            .calls(CHARGES, Billing::settle)
            .scan(STATEMENT, Billing::statement);
    var service =
        modelled(idle)
            .expectingCalls(CHARGES, Model::pendingKeys)
            .performing(FakeGateway::new, FakeGateway::check, Billing::charger);

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContainingAll("CALLS_STARTED", "lacks the calls [c", "/2");
  }

  private static CallPerformer<Charge, Answer> chargerWithProcessId(
      FakeGateway gateway, int process) {
    return Billing.charger(
        (key, customer, cents) -> gateway.charge(key + "-" + process, customer, cents));
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1, shrinking = 0)
  void keyWithTheIdOfAProcessChargesTwice(SimCluster cluster) {
    var processes = new AtomicInteger();
    var careless =
        modelled(Billing.SERVICE)
            .performing(
                FakeGateway::new,
                FakeGateway::check,
                gateway -> chargerWithProcessId(gateway, processes.incrementAndGet()));

    assertThatThrownBy(() -> cluster.run(careless))
        .hasMessageContainingAll("FAKE_SYSTEM", "payments of c");
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1)
  void reportOfAForgottenResultListsTheDateAndTheResult(SimCluster cluster) {
    RocksService forgetful =
        RocksService.of(Billing.PLANS, Billing.BILLS)
            .command(SUBSCRIBE, Billing::subscribe)
            .timers(Billing.DUE, Billing::renew)
            .calls(CHARGES, (_, _, _) -> {})
            .scan(STATEMENT, Billing::statement);
    var service =
        modelled(forgetful).performing(FakeGateway::new, FakeGateway::check, Billing::charger);

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContainingAll(
            "A new state machine fails after these 4 calls",
            "set the date to 20",
            "complete charges c");
  }

  @Test
  @Tag("slow")
  @Timeout(180)
  void restoringABackupFromBeforeAChargeChargesNobodyTwice(@TempDir Path directory)
      throws Exception {
    var gateway = new FakeGateway();
    var isBackedUp = new AtomicBoolean();
    var charger =
        Billing.charger((key, customer, cents) -> {
          await().forever().untilTrue(isBackedUp);
          return gateway.charge(key, customer, cents);
        });
    var backup = new ByteArrayOutputStream();
    try (var nodes = LocalCluster.start(1, one -> one.group(Billing.SERVICE).performing(charger))) {
      var node = nodes.node(nodes.leader());
      nodes.client().submitAndWait(SUBSCRIBE, new Signup("ada", ZoneOffset.UTC)).orElseThrow();
      var _ = node.admin().backup(backup).get();
      isBackedUp.set(true);
      awaitPaid(node);
    }

    var isRepeated = new AtomicBoolean();
    try (var hosts = new LoopbackHosts()) {
      var host = hosts.open("n1");
      GroupId group = GroupId.of("billing");
      Restoration.restore(
          new ByteArrayInputStream(backup.toByteArray()),
          new FileDisk(),
          directory.resolve("raft"),
          new Restoration.Wish(
              ClusterId.of("shop"), group, host.node(), host.address(), GroupSettings.defaults()),
          new SecureRandom());
      var restored =
          host.group(group, Billing.SERVICE)
              .performing(
                  Billing.charger((key, customer, cents) -> {
                    isRepeated.set(true);
                    return gateway.charge(key, customer, cents);
                  }))
              .directory(directory)
              .resume();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> restored.admin().activate(Instant.now()).get().hasReply());
      awaitPaid(restored);
    }

    assertThat(isRepeated).isTrue();
    assertThat(gateway.paymentsByInvoice.values()).containsExactly(1);
  }

  private static void awaitPaid(RaftNode<Command, Reply> node) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            node.read(STATEMENT, "ada").get() instanceof Outcome.Committed<String> read
                && read.reply().contains("=PAID"));
  }
}
