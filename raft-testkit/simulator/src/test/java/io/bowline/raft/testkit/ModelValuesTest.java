package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests which commands and replies a model sees, and the failure for a codec that changes one.
class ModelValuesTest {
  private static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(3)
          .withClients(2)
          .withLength(Duration.ofSeconds(1))
          .withSchedule(FaultSchedule.none());
  private static final Codec<String> TRIMMED =
      Codec.of(name -> Codec.utf8().encode(name.strip()), Codec.utf8()::decode);

  private record Stateless<C, R>(Function<C, R> handler) implements StateMachine<C, R> {
    @Override
    public void apply(CommittedBatch<C, R> batch) {
      while (batch.next()) {
        batch.reply(handler.apply(batch.command()));
      }
    }

    @Override
    public R query(C request) {
      return handler.apply(request);
    }
  }

  /// Has neither `equals` nor `toString`.
  private static final class Payment {
    private final long[] cents;

    Payment(long cents) {
      this.cents = new long[] {cents};
    }

    static Codec<Payment> codec() {
      return Codec.of(
          payment -> Codec.int64().encode(payment.cents[0]),
          bytes -> new Payment(Codec.int64().decode(bytes)));
    }
  }

  private static <C, R> ServiceUnderTest<C, R, Stateless<C, R>> service(
      Codec<C> commands, Codec<R> replies, Function<C, R> handler) {
    return ServiceUnderTest.of(() -> new Stateless<>(handler), commands, replies);
  }

  private static <C> void runWith(Codec<C> codec, Supplier<C> commands) {
    RaftProperty.run(PLAN, service(codec, Codec.int64(), _ -> 1L).asking(_ -> commands.get()));
  }

  /// Keeps shared parts shared, and decodes a lambda to an instance of another class.
  private static Codec<Object> serialized() {
    return Codec.of(
        value -> {
          ByteArrayOutputStream bytes = new ByteArrayOutputStream();
          try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(value);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return bytes.toByteArray();
        },
        bytes -> {
          try {
            return new ObjectInputStream(new ByteArrayInputStream(Codec.bytes().decode(bytes)))
                .readObject();
          } catch (IOException | ClassNotFoundException e) {
            throw new IllegalArgumentException(e);
          }
        });
  }

  @Test
  void repliesWithoutEqualsAreComparedByTheirBytes() {
    Function<Function<byte[], byte[]>, Application<?, ?>> echo =
        expected ->
            service(Codec.bytes(), Codec.bytes(), bytes -> bytes)
                .asking(_ -> new byte[] {1})
                .querying(_ -> new byte[] {2})
                .explainedBy(0, (n, _) -> n, (_, bytes) -> expected.apply(bytes));

    RaftProperty.run(PLAN, echo.apply(bytes -> bytes.clone()));
    assertThatThrownBy(() -> RaftProperty.run(PLAN, echo.apply(_ -> new byte[1])))
        .hasMessageContaining("but the model expects bytes '\\x00'");
  }

  /// The search for a linearization tries states that never occur, with any expected reply.
  @Test
  void expectedReplyWithEqualsIsNeverEncoded() {
    Codec<Long> positive =
        Codec.of(
            value -> Codec.int64().encode(Objects.checkIndex(value, Long.MAX_VALUE)),
            Codec.int64()::decode);
    @SuppressWarnings("unchecked")
    var model =
        (Model<Long, Request<Long>, Long>)
            service(positive, positive, _ -> 1L)
                .explainedBy(0L, (n, _) -> n, (_, _) -> -1L)
                .model();

    assertThat(model.step(0L, new Request<>(1L, false), 1L)).isNull();
  }

  @Test
  void modelSeesACommandAsItWasBeforeTheHandlerChangedIt() {
    RaftProperty.run(
        PLAN,
        service(Payment.codec(), Codec.int64(), payment -> ++payment.cents[0])
            .asking(_ -> new Payment(5))
            .explainedBy(0, (n, _) -> n, (_, payment) -> payment.cents[0] + 1));
  }

  @Test
  void codecThatTrimsANameFailsUnlessTheRequestsAreNormalized() {
    assertThatThrownBy(() -> runWith(TRIMMED, () -> " ada"))
        .hasMessageStartingWith("CODEC broken")
        .hasMessageContainingAll(
            "turns ' ada' into 'ada'", "generate normalized requests", "suspect  your service");
    runWith(TRIMMED, () -> "ada");
  }

  @Test
  void codecThatChangesACommandFailsAScript() {
    var names = SimulatedCluster.of(1).serve(service(TRIMMED, Codec.int64(), _ -> 1L));

    assertThatThrownBy(() -> names.tryToWrite(" ada")).hasMessageStartingWith("CODEC broken");
  }

  @Test
  void partWithoutEqualsIsNotComparedButTheRestOfTheRequestIs() {
    record Order(long count, Map<Payment, Long> payments) {}
    Function<Long, Codec<Order>> scaling =
        factor ->
            Codec.of(
                order -> Codec.int64().encode(order.count() * factor),
                bytes ->
                    new Order(
                        Codec.int64().decode(bytes),
                        Map.of(new Payment(0), 1L, new Payment(1), 2L)));
    Supplier<Order> orders = () -> new Order(3, Map.of(new Payment(5), 1L, new Payment(6), 2L));

    runWith(scaling.apply(1L), orders);
    assertThatThrownBy(() -> runWith(scaling.apply(0L), orders))
        .hasMessageContainingAll("CODEC broken", "count=3", "count=0");
  }

  @Test
  void lambdaPassesInSilence() {
    Object command = (LongUnaryOperator & Serializable) n -> n + 1;

    assertThat(StandardError.of(() -> runWith(serialized(), () -> command))).isEmpty();
  }

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void commandWhosePartsAreSharedPasses() {
    record Step(List<Step> needs) implements Serializable {}
    Step last = new Step(List.of());
    for (int stage = 0; stage < 50; stage++) {
      last = new Step(List.of(last, last));
    }
    var jobs = SimulatedCluster.of(1).serve(service(serialized(), Codec.int64(), _ -> 1L));

    assertThat(jobs.tryToWrite(last).orElseThrow()).isEqualTo(1);
  }

  @Test
  void failureRespectsAToStringThatHidesTheChangedField() {
    record Login(String password) {
      @Override
      public String toString() {
        return "login";
      }
    }
    Codec<Login> codec =
        Codec.of(in -> TRIMMED.encode(in.password()), bytes -> new Login(TRIMMED.decode(bytes)));

    assertThatThrownBy(() -> runWith(codec, () -> new Login(" pw")))
        .hasMessageContaining("turns 'login' into 'login', in a field that toString() omits");
  }

  @Test
  void codecThatConsumesItsCommandSendsAllOfIt() {
    AtomicLong lengths = new AtomicLong();
    Codec<ByteBuffer> consuming =
        Codec.of(
            buffer -> Codec.bytes().decode(buffer),
            bytes -> ByteBuffer.wrap(Codec.bytes().decode(bytes)));
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var sizes =
        cluster.serve(service(consuming, Codec.int64(), in -> lengths.addAndGet(in.remaining())));

    assertThat(sizes.write(ByteBuffer.allocate(3))).isEqualTo(3);
  }
}
