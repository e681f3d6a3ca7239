package io.bowline.raft.examples.recipes;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.CallTable;
import io.bowline.raft.rocksdb.DateTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.stream.Collectors;

/// Charges each customer monthly, on a calendar date (docs/guide/calls.md).
final class Billing {
  /// A payment provider. It answers a repeated key as it did the first time.
  interface Gateway {
    boolean charge(String idempotencyKey, String customer, long cents) throws IOException;
  }

  record Signup(String customer, ZoneOffset zone) {
    Signup {
      Objects.requireNonNull(customer, "customer");
      Objects.requireNonNull(zone, "zone");
    }
  }

  record Plan(LocalDate start, ZoneOffset zone, int months) {
    LocalDate dueDate() {
      return start.plusMonths(months);
    }

    /// Gives each customer a time of day, because timers for one instant delay all commands.
    Instant timeOn(LocalDate date, String customer) {
      int second = Math.floorMod(customer.hashCode(), 86_400);
      return date.atStartOfDay().toInstant(zone).plusSeconds(second);
    }
  }

  record Invoice(String customer, LocalDate date) {}

  record Bill(int attempts, Status status) {}

  enum Status {
    OPEN,
    PAID,
    UNPAID,
    /// The gateway never answered, so a person must find out whether the customer has paid.
    UNKNOWN
  }

  enum Answer {
    PAID,
    DECLINED,
    UNKNOWN
  }

  record Charge(Invoice invoice, int attempt, long cents) {}

  static final int MAX_ATTEMPTS = 3;

  static final KeyCodec<LocalDate> DATES =
      KeyCodec.int64().map(LocalDate::ofEpochDay, LocalDate::toEpochDay);
  static final KeyCodec<Invoice> INVOICES =
      KeyCodec.pair(Invoice::new, Invoice::customer, KeyCodec.utf8(), Invoice::date, DATES);
  static final Table<String, Plan> PLANS =
      Table.of("plans", KeyCodec.utf8(), JacksonCodec.stable(Plan.class));
  static final Table<Invoice, Bill> BILLS =
      Table.of("bills", INVOICES, JacksonCodec.stable(Bill.class));
  static final DateTable<String> DUE = DateTable.of("due", KeyCodec.utf8());
  static final DateTable<Invoice> RETRIES = DateTable.of("retries", INVOICES);
  static final CallTable<Charge, Answer> CHARGES =
      CallTable.of("charges", JacksonCodec.stable(Charge.class), JacksonCodec.stable(Answer.class));

  /// Replies whether the customer is new.
  static final CommandType<Signup, Boolean> SUBSCRIBE =
      CommandType.of("subscribe", JacksonCodec.stable(Signup.class), Codec.bool());

  static final QueryType<String, String> STATEMENT =
      QueryType.of("statement", Codec.utf8(), Codec.utf8());

  /// Takes the last key of the previous page, or the empty string. Replies with one line a charge.
  static final QueryType<String, String> STUCK = QueryType.of("stuck", Codec.utf8(), Codec.utf8());

  static final RocksService SERVICE =
      RocksService.of(PLANS, BILLS)
          .command(SUBSCRIBE, Billing::subscribe)
          .timers(DUE, Billing::renew)
          .timers(RETRIES, Billing::charge)
          .calls(CHARGES, Billing::settle)
          .scan(STATEMENT, Billing::statement)
          .scan(STUCK, Billing::stuckCharges);

  private Billing() {}

  static CallPerformer<Charge, Answer> charger(Gateway gateway) {
    return CHARGES
        .by((key, charge) -> {
          boolean isPaid = gateway.charge(key, charge.invoice().customer(), charge.cents());
          return isPaid ? Answer.PAID : Answer.DECLINED;
        })
        .givingUpAfter(100, _ -> Answer.UNKNOWN);
  }

  static boolean subscribe(Signup in, RocksTransaction tx) {
    boolean isNew = tx.get(PLANS, in.customer()).isEmpty();
    if (isNew) {
      LocalDate today = LocalDate.ofInstant(tx.now(), in.zone());
      tx.put(PLANS, in.customer(), new Plan(today, in.zone(), 0));
      renew(in.customer(), tx);
    }
    return isNew;
  }

  static void renew(String customer, RocksTransaction tx) {
    Plan plan = tx.get(PLANS, customer).orElseThrow();
    charge(new Invoice(customer, plan.dueDate()), tx);
    Plan next = new Plan(plan.start(), plan.zone(), plan.months() + 1);
    tx.put(PLANS, customer, next);
    DUE.schedule(tx, customer, next.timeOn(next.dueDate(), customer));
  }

  static void charge(Invoice invoice, RocksTransaction tx) {
    int attempt = tx.get(BILLS, invoice).map(Bill::attempts).orElse(0) + 1;
    tx.put(BILLS, invoice, new Bill(attempt, Status.OPEN));
    // After a restore, the same charge gets the same key, and no other charge does.
    String key = invoice.customer() + "/" + invoice.date() + "/" + attempt;
    CHARGES.start(tx, key, new Charge(invoice, attempt, 990));
  }

  static void settle(Charge charge, Answer answer, RocksTransaction tx) {
    Invoice invoice = charge.invoice();
    Status status =
        switch (answer) {
          case PAID -> Status.PAID;
          case DECLINED -> charge.attempt() < MAX_ATTEMPTS ? Status.OPEN : Status.UNPAID;
          case UNKNOWN -> Status.UNKNOWN; // A new charge could be the second payment.
        };
    tx.put(BILLS, invoice, new Bill(charge.attempt(), status));
    if (status == Status.OPEN) {
      Plan plan = tx.get(PLANS, invoice.customer()).orElseThrow();
      LocalDate date = invoice.date().plusDays(3L * charge.attempt());
      RETRIES.schedule(tx, invoice, plan.timeOn(date, invoice.customer()));
    }
  }

  static String stuckCharges(RocksView view, String afterKey) {
    return CHARGES
        .pending(view, afterKey)
        .filter(call -> call.failedAttempts() >= 3 || call.isHandlerFailing())
        .limit(100)
        .map(call -> call.key() + " failures=" + call.failedAttempts())
        .collect(Collectors.joining("\n"));
  }

  static String statement(RocksView view, String customer) {
    return view.scan(BILLS.range().withFirst(customer))
        .map(bill -> bill.getKey().date() + "=" + bill.getValue().status())
        .toList()
        .toString();
  }
}
