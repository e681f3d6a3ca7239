package io.bowline.raft.examples.recipes;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.time.Clock;
import java.time.Duration;
import java.time.LocalDate;

/** Invoices each customer monthly, on a calendar date (docs/cookbook/README.md). */
final class Renewals {
  record Due(LocalDate date, String customer) {}

  record Term(LocalDate start, int months) {}

  static final KeyCodec<LocalDate> DATES =
      KeyCodec.int64().map(LocalDate::ofEpochDay, LocalDate::toEpochDay);
  static final KeyCodec<Due> DUE_KEYS =
      KeyCodec.pair(Due::new, Due::date, DATES, Due::customer, KeyCodec.utf8());
  static final Table<Due, Term> DUE = Table.of("due", DUE_KEYS, JacksonCodec.stable(Term.class));

  static final Table<Due, Long> INVOICES = Table.of("invoices", DUE_KEYS, Codec.int64());

  static final CommandType<Due, Boolean> SUBSCRIBE =
      CommandType.of("subscribe", JacksonCodec.stable(Due.class), Codec.bool());

  /** Takes today's date, and replies whether it renewed anything. */
  static final CommandType<LocalDate, Boolean> RENEW =
      CommandType.of("renew", JacksonCodec.stable(LocalDate.class), Codec.bool());

  static final QueryType<String, String> INVOICE_DATES =
      QueryType.of("invoice-dates", Codec.utf8(), Codec.utf8());

  static final RocksService SERVICE =
      RocksService.of(DUE, INVOICES)
          .command(SUBSCRIBE, Renewals::subscribe)
          .command(RENEW, Renewals::renew)
          .scan(INVOICE_DATES, Renewals::invoiceDates);

  private Renewals() {}

  private static boolean subscribe(Due first, RocksTransaction tx) {
    tx.put(DUE, first, new Term(first.date(), 0));
    return true;
  }

  static boolean renew(LocalDate today, RocksTransaction tx) {
    var rows = tx.scan(DUE.range().before(new Due(today.plusDays(1), ""))).limit(1000).toList();
    for (var row : rows) {
      tx.put(INVOICES, row.getKey(), 990L);
      tx.delete(DUE, row.getKey());
      var term = new Term(row.getValue().start(), row.getValue().months() + 1);
      tx.put(DUE, new Due(term.start().plusMonths(term.months()), row.getKey().customer()), term);
    }
    return !rows.isEmpty();
  }

  static LeaderTask<Command, Reply> task(Clock clock, Duration pause) {
    return LeaderTask.onThread(
        "renewals",
        lead -> {
          while (lead.isActive()) {
            if (!lead.propose(RENEW, LocalDate.now(clock)).get().orElseThrow()) {
              Thread.sleep(pause.toMillis());
            }
          }
        });
  }

  private static String invoiceDates(RocksView view, String customer) {
    return view.keys(INVOICES.range())
        .filter(due -> due.customer().equals(customer))
        .map(Due::date)
        .toList()
        .toString();
  }
}
