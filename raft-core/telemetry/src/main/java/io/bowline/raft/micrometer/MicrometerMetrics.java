package io.bowline.raft.micrometer;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Publishes a host's metrics to Micrometer, which must be on the class path:
/// `RaftHost.builder().metrics(new MicrometerMetrics(registry))`. See docs/operations/metrics.md
/// for names and tags. Thread-safe.
public final class MicrometerMetrics implements RaftMetrics {
  /// Histogram buckets from 100 µs to 100 s. There are few, because each adds a time series per
  /// timer and node.
  private static final Duration[] BUCKETS =
      LongStream.of(
              100,
              250,
              500,
              1_000,
              2_500,
              5_000,
              10_000,
              25_000,
              50_000,
              100_000,
              250_000,
              500_000,
              1_000_000,
              2_500_000,
              10_000_000,
              100_000_000)
          .mapToObj(micros -> Duration.ofNanos(micros * 1_000))
          .toArray(Duration[]::new);

  private record Node(GroupId group, NodeId node) {}

  private final MeterRegistry registry;
  private final boolean unitNeutral;
  private final Map<Node, Meters> nodes = new HashMap<>();

  /// Creates a binder that registers its meters in `registry`.
  public MicrometerMetrics(MeterRegistry registry) {
    this(registry, false);
  }

  private MicrometerMetrics(MeterRegistry registry, boolean unitNeutral) {
    this.registry = registry;
    this.unitNeutral = unitNeutral;
  }

  /// Creates a binder for registries that choose their own time unit, such as OTLP's, which
  /// defaults to milliseconds. Timer names omit `.seconds`, counter names omit `.total`, and sizes
  /// declare the base unit `bytes`. A Prometheus registry exports the same names either way, except
  /// that a gauge, such as `bowline_archive_timestamp_seconds`, loses that suffix.
  public static MicrometerMetrics withUnitNeutralNames(MeterRegistry registry) {
    return new MicrometerMetrics(registry, true);
  }

  /// Sizes keep their suffix: no registry rescales them, and snapshots have both a size and a
  /// timer.
  private String meterName(String name) {
    return unitNeutral ? name.replaceFirst("\\.(seconds|total)$", "") : name;
  }

  private @Nullable String baseUnit(String name) {
    return unitNeutral && name.endsWith(".bytes") ? "bytes" : null;
  }

  /// {@inheritDoc}
  ///
  /// Reopening a group removes its previous meters. Otherwise the registry would keep the first
  /// gauge with each name and report stale values.
  @Override
  public synchronized Sink node(GroupId group, NodeId node) {
    Node key = new Node(group, node);
    Meters before = nodes.get(key);
    if (before != null) {
      before.close();
    }
    Tags tags = Tags.of("group", group.value(), "node", node.value());
    Meters[] made = new Meters[1];
    made[0] = new Meters(tags, () -> closed(key, made[0]));
    nodes.put(key, made[0]);
    return made[0];
  }

  private synchronized void closed(Node key, Meters meters) {
    nodes.remove(key, meters);
  }

  /// One node's meters, each registered on first use. Uses the meter builders, because older
  /// Micrometer versions lack the registry overloads for `Tags`.
  private final class Meters implements Sink {
    private record PeerGauge(String name, NodeId peer) {}

    private record Tagged(String name, String value) {}

    private final Tags tags;
    private final Runnable onClose;
    private final Map<String, AtomicLong> gauges = new ConcurrentHashMap<>();
    private final Map<PeerGauge, AtomicLong> peerGauges = new ConcurrentHashMap<>();
    private final Map<String, Counter> counters = new ConcurrentHashMap<>();
    private final Map<Tagged, Counter> tagged = new ConcurrentHashMap<>();
    private final Map<String, Timer> timers = new ConcurrentHashMap<>();
    private final Set<Meter> registered = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    Meters(Tags tags, Runnable onClose) {
      this.tags = tags;
      this.onClose = onClose;
    }

    @Override
    public void set(String name, long value) {
      if (!closed) {
        gauges.computeIfAbsent(name, n -> gauge(n, tags)).set(value);
      }
    }

    @Override
    public void set(String name, NodeId peer, long value) {
      if (!closed) {
        peerGauges
            .computeIfAbsent(
                new PeerGauge(name, peer), _ -> gauge(name, tags.and("peer", peer.value())))
            .set(value);
      }
    }

    @Override
    public void remove(NodeId peer) {
      peerGauges.keySet().removeIf(gauge -> gauge.peer().equals(peer));
      for (Meter meter : Set.copyOf(registered)) {
        if (peer.value().equals(meter.getId().getTag("peer"))) {
          registered.remove(meter);
          registry.remove(meter);
        }
      }
    }

    private AtomicLong gauge(String name, Tags meterTags) {
      AtomicLong value = new AtomicLong();
      track(
          Gauge.builder(meterName(name), value, AtomicLong::get)
              .baseUnit(baseUnit(name))
              .description(MetricDescriptions.of(name))
              .tags(meterTags)
              .strongReference(true)
              .register(registry));
      return value;
    }

    @Override
    public void add(String name, long delta) {
      if (!closed) {
        counters.computeIfAbsent(name, n -> counter(n, tags)).increment((double) delta);
      }
    }

    @Override
    public void add(String name, String tag, String value, long delta) {
      if (!closed) {
        tagged
            .computeIfAbsent(new Tagged(name, value), _ -> counter(name, tags.and(tag, value)))
            .increment((double) delta);
      }
    }

    private Counter counter(String name, Tags meterTags) {
      return track(
          Counter.builder(meterName(name))
              .baseUnit(baseUnit(name))
              .description(MetricDescriptions.of(name))
              .tags(meterTags)
              .register(registry));
    }

    @Override
    public void time(String name, long nanos) {
      if (!closed) {
        timers.computeIfAbsent(name, this::timer).record(nanos, TimeUnit.NANOSECONDS);
      }
    }

    private Timer timer(String name) {
      return track(
          Timer.builder(meterName(name))
              .description(MetricDescriptions.of(name))
              .serviceLevelObjectives(BUCKETS)
              .tags(tags)
              .register(registry));
    }

    private <M extends Meter> M track(M meter) {
      registered.add(meter);
      if (closed) {
        // Another thread closed this node's metrics while the meter was being registered, so
        // remove it again.
        registry.remove(meter);
      }
      return meter;
    }

    @Override
    public void close() {
      closed = true;
      // The registry removes by name and tags, so a second removal would hit a reopened node.
      synchronized (MicrometerMetrics.this) {
        registered.forEach(registry::remove);
        registered.clear();
      }
      onClose.run();
    }
  }
}
