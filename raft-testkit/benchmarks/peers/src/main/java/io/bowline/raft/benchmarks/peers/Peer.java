package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.peers.adapter.Adapter;
import io.bowline.raft.benchmarks.peers.adapter.AeronCounter;
import io.bowline.raft.benchmarks.peers.adapter.BowlineBank;
import io.bowline.raft.benchmarks.peers.adapter.BowlineCounter;
import io.bowline.raft.benchmarks.peers.adapter.BowlineStore;
import io.bowline.raft.benchmarks.peers.adapter.Certificates;
import io.bowline.raft.benchmarks.peers.adapter.EtcdStore;
import io.bowline.raft.benchmarks.peers.adapter.GrpcCounter;
import io.bowline.raft.benchmarks.peers.adapter.JRaftCounter;
import io.bowline.raft.benchmarks.peers.adapter.KeySpace;
import io.bowline.raft.benchmarks.peers.adapter.PlainReplication;
import io.bowline.raft.benchmarks.peers.adapter.RatisCounter;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// A system in the comparison. Systems of the same kind run at the same time, in this order.
enum Peer {
  BOWLINE("Bowline", Kind.COUNTER),
  BASELINE("Bowline baseline", Kind.COUNTER),
  TLS("Bowline with TLS", Kind.COUNTER),
  GROUPS("Bowline, 64 groups", Kind.COUNTER),
  PLAIN("gRPC without Raft", Kind.COUNTER),
  GRPC("gRPC that only counts", Kind.COUNTER),
  RATIS_EAGER("Apache Ratis, 0 ms between appends", Kind.COUNTER),
  RATIS("Apache Ratis, 1 ms between appends", Kind.COUNTER),
  RATIS_BATCHED("Apache Ratis, 10 ms between appends, tuned", Kind.COUNTER),
  JRAFT("SOFAJRaft", Kind.COUNTER),
  AERON("Aeron Cluster", Kind.COUNTER),
  METADATA("Metadata service", Kind.METADATA),
  ETCD("etcd", Kind.METADATA),
  BANK("Bank with TLS", Kind.BANK),
  BANK_BASELINE("Bank baseline", Kind.BANK),
  ETCD_TLS("etcd with TLS", Kind.BANK);

  /// The service that a system provides.
  enum Kind {
    COUNTER,
    METADATA,
    BANK;

    /// The system that the others of this kind are compared with.
    Peer reference() {
      return switch (this) {
        case COUNTER -> Peer.BOWLINE;
        case METADATA -> Peer.METADATA;
        case BANK -> Peer.BANK;
      };
    }
  }

  final String title;
  final Kind kind;

  Peer(String title, Kind kind) {
    this.title = title;
    this.kind = kind;
  }

  /// Whether the system stores keys, and is not a counter.
  boolean isStore() {
    return kind != Kind.COUNTER;
  }

  /// Whether the system is its kind's reference, on the Bowline version of `--baseline`.
  boolean isBaseline() {
    return this == BASELINE || this == BANK_BASELINE;
  }

  boolean isEtcd() {
    return this == ETCD || this == ETCD_TLS;
  }

  boolean isRatis() {
    return this == RATIS_EAGER || this == RATIS || this == RATIS_BATCHED;
  }

  boolean usesTls() {
    return this == TLS || kind == Kind.BANK;
  }

  List<Workload> workloads() {
    return List.copyOf(
        switch (kind) {
          case COUNTER -> counterWorkloads();
          case METADATA -> EnumSet.range(Workload.PUT, Workload.PACED_GET);
          case BANK -> EnumSet.range(Workload.DEPOSIT_1, Workload.DEPOSIT_CONNECTIONS);
        });
  }

  private Set<Workload> counterWorkloads() {
    if (this == GRPC) {
      return EnumSet.range(Workload.CONNECTIONS_WRITE, Workload.CONNECTIONS_READ);
    }
    Set<Workload> all =
        EnumSet.range(this == GROUPS ? Workload.SMALL_1024 : Workload.SMALL_1, Workload.LARGE_1024);
    if (this != BOWLINE) {
      all.remove(Workload.SMALL_16);
    }
    if (this != GROUPS && this != PLAIN && this != AERON) {
      all.addAll(EnumSet.range(Workload.CONNECTIONS_WRITE, Workload.THREADS_READ));
    }
    if (this == BOWLINE || this == BASELINE) {
      all.add(Workload.STALLED_WRITE);
    }
    return all;
  }

  Adapter adapter(int keyCount, String etcdProgram, Certificates certificates) {
    KeySpace keys = new KeySpace(keyCount, kind == Kind.BANK ? Long.BYTES : KeySpace.VALUE_BYTES);
    return switch (this) {
      case BOWLINE, BASELINE -> new BowlineCounter(1, null);
      case TLS -> new BowlineCounter(1, certificates);
      case GROUPS -> new BowlineCounter(64, null);
      case PLAIN -> new PlainReplication();
      case GRPC -> new GrpcCounter();
      case RATIS_EAGER -> new RatisCounter(Duration.ZERO, false);
      case RATIS -> new RatisCounter(Duration.ofMillis(1), false); // Its default.
      case RATIS_BATCHED -> new RatisCounter(Duration.ofMillis(10), true);
      case JRAFT -> new JRaftCounter();
      case AERON -> new AeronCounter();
      case METADATA -> new BowlineStore(keys);
      case ETCD -> new EtcdStore(keys, etcdProgram, null);
      case BANK, BANK_BASELINE -> new BowlineBank(keys, certificates);
      case ETCD_TLS -> new EtcdStore(keys, etcdProgram, certificates);
    };
  }

  List<String> jvmFlags() {
    return switch (this) {
      case JRAFT -> JRaftCounter.JVM_FLAGS;
      case AERON -> AeronCounter.JVM_FLAGS;
      default -> List.of();
    };
  }
}
