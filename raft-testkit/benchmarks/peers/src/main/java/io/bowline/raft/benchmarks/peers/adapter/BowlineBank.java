package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The README's bank as the manual deploys it: on RocksDB, with mutual TLS, autopilot, the
/// scrubber, and the client's default callback threads. Each write deposits one cent into a random
/// account.
public final class BowlineBank implements Adapter {
  record Deposit(long account, long cents) {}

  private static final GroupId GROUP = GroupId.of("bank");
  private static final Table<Long, Long> CENTS = Table.of("cents", KeyCodec.int64(), Codec.int64());
  private static final CommandType<Deposit, Long> DEPOSIT =
      CommandType.of("deposit", JacksonCodec.stable(Deposit.class), Codec.int64());

  /// The README has no such query. It lets the load generator check that no deposit is lost.
  private static final QueryType<String, Long> TOTAL =
      QueryType.of("total", Codec.utf8(), Codec.int64());

  private static final RocksService BANK =
      RocksService.of(CENTS)
          .command(DEPOSIT, (in, tx) -> tx.merge(CENTS, in.account(), in.cents(), Long::sum))
          .scan(TOTAL, (view, _) -> view.scan(CENTS).mapToLong(Map.Entry::getValue).sum());

  private final KeySpace accounts;
  private final Certificates certificates;

  public BowlineBank(KeySpace accounts, Certificates certificates) {
    this.accounts = accounts;
    this.certificates = certificates;
  }

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws RaftException {
    String hosts =
        IntStream.range(0, Endpoints.SERVERS)
            .mapToObj(i -> BowlineCounter.node(i).value() + "=" + endpoints.address(i, 0))
            .collect(Collectors.joining(","));
    RaftHost host =
        BowlineCounter.hostBuilder(number, endpoints, certificates)
            .autopilot(AutopilotConfig.of(hosts).withBootstrap(true))
            .open();
    return new BowlineServer(
        number, host.group(GROUP, BANK).directory(directory).open(), host::close);
  }

  @Override
  public Client connect(Endpoints endpoints) {
    return new Caller(
        accounts,
        RaftClient.builder()
            .cluster(BowlineCounter.CLUSTER)
            .group(GROUP)
            .addresses(endpoints.addresses())
            .transport(BowlineCounter.clientTransport(certificates).build())
            .timeout(Duration.ofMinutes(1))
            .open());
  }

  private record Caller(KeySpace accounts, RaftClient<?, ?> client) implements Client {
    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      return () -> deposit(accounts.randomNumber());
    }

    private CompletableFuture<Outcome<Long>> deposit(long account) {
      return client.submit(DEPOSIT, new Deposit(account, 1));
    }

    @Override
    public CompletableFuture<Outcome<Long>> load(int first, int end) {
      return CompletableFuture.allOf(
              IntStream.range(first, end)
                  .mapToObj(account -> deposit(account).thenApply(Outcome::orElseThrow))
                  .toArray(CompletableFuture<?>[]::new))
          .thenApply(_ -> SUCCESS);
    }

    @Override
    public long applied() throws InterruptedException {
      return client.readAndWait(TOTAL, "").orElseThrow();
    }
  }
}
