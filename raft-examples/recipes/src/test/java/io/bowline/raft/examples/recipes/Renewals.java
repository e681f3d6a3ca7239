package io.bowline.raft.examples.recipes;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.DateTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Objects;

/** Invoices each customer monthly, on a calendar date (docs/cookbook/README.md). */
final class Renewals {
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

    Instant dueInstant() {
      return dueDate().atStartOfDay().toInstant(zone);
    }
  }

  record Invoice(String customer, LocalDate date) {}

  static final KeyCodec<LocalDate> DATES =
      KeyCodec.int64().map(LocalDate::ofEpochDay, LocalDate::toEpochDay);
  static final KeyCodec<Invoice> INVOICE_KEYS =
      KeyCodec.pair(Invoice::new, Invoice::customer, KeyCodec.utf8(), Invoice::date, DATES);
  static final Table<Invoice, Long> INVOICES = Table.of("invoices", INVOICE_KEYS, Codec.int64());
  static final Table<String, Plan> PLANS =
      Table.of("plans", KeyCodec.utf8(), JacksonCodec.stable(Plan.class));
  static final DateTable<String> DUE = DateTable.of("due", KeyCodec.utf8());

  /** Replies whether the customer is new. */
  static final CommandType<Signup, Boolean> SUBSCRIBE =
      CommandType.of("subscribe", JacksonCodec.stable(Signup.class), Codec.bool());

  static final QueryType<String, String> INVOICE_DATES =
      QueryType.of("invoice-dates", Codec.utf8(), Codec.utf8());

  static final RocksService SERVICE =
      RocksService.of(PLANS, INVOICES)
          .command(SUBSCRIBE, Renewals::subscribe)
          .timers(DUE, Renewals::renew)
          .scan(INVOICE_DATES, Renewals::invoiceDates);

  private Renewals() {}

  static boolean subscribe(Signup in, RocksTransaction tx) {
    boolean isNew = tx.get(PLANS, in.customer()).isEmpty();
    if (isNew) {
      tx.put(
          PLANS, in.customer(), new Plan(LocalDate.ofInstant(tx.now(), in.zone()), in.zone(), 0));
      renew(in.customer(), tx);
    }
    return isNew;
  }

  static void renew(String customer, RocksTransaction tx) {
    Plan plan = tx.get(PLANS, customer).orElseThrow();
    tx.put(INVOICES, new Invoice(customer, plan.dueDate()), 990L);
    Plan next = new Plan(plan.start(), plan.zone(), plan.months() + 1);
    tx.put(PLANS, customer, next);
    DUE.schedule(tx, customer, next.dueInstant());
  }

  static String invoiceDates(RocksView view, String customer) {
    return view.keys(INVOICES.range().withFirst(customer)).map(Invoice::date).toList().toString();
  }
}
