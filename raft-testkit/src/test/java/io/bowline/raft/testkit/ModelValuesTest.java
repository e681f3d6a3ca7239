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
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests which commands and replies a model sees, and the warning for a codec that changes one. */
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

  /** Has neither {@code equals} nor {@code toString}. */
  private static final class Payment {
    private final long[] cents;
    private final AtomicLong uses = new AtomicLong();

    Payment(long cents) {
      this.cents = new long[] {cents};
    }

    static Codec<Payment> codec(long factor) {
      return Codec.of(
          payment -> Codec.int64().encode(payment.cents[0] * factor),
          bytes -> new Payment(Codec.int64().decode(bytes)));
    }
  }

  private static <C, R> ServiceUnderTest<C, R, Stateless<C, R>> service(
      Codec<C> commands, Codec<R> replies, Function<C, R> handler) {
    return ServiceUnderTest.of(() -> new Stateless<>(handler), commands, replies);
  }

  private static List<String> warningsOf(Application<?, ?> service) {
    return StandardError.of(
            () ->
                LongStream.rangeClosed(1, 2)
                    .forEach(seed -> RaftProperty.run(PLAN.withSeed(seed), service)))
        .lines()
        .filter(line -> line.contains("codec"))
        .toList();
  }

  @Test
  void repliesWithoutEqualsAreComparedByTheirBytes() {
    var echo =
        service(Codec.bytes(), Codec.bytes(), bytes -> bytes)
            .asking(random -> new byte[] {1})
            .querying(random -> new byte[] {2});

    assertThat(warningsOf(echo.explainedBy(0, (n, any) -> n, (n, bytes) -> bytes.clone())))
        .isEmpty();
    assertThatThrownBy(
            () -> RaftProperty.run(PLAN, echo.explainedBy(0, (n, any) -> n, (n, b) -> new byte[1])))
        .hasMessageContaining("but the model expects bytes '\\x00'");
  }

  /** The search for a linearization tries states that never occur, with any expected reply. */
  @Test
  void expectedReplyWithEqualsIsNeverEncoded() {
    Codec<Long> positive =
        Codec.of(
            value -> Codec.int64().encode(Objects.checkIndex(value, Long.MAX_VALUE)),
            Codec.int64()::decode);
    @SuppressWarnings("unchecked")
    var model =
        (Model<Long, Request<Long>, Long>)
            service(positive, positive, any -> 1L)
                .explainedBy(0L, (n, any) -> n, (n, any) -> -1L)
                .model();

    assertThat(model.step(0L, new Request<>(1L, false), 1L)).isNull();
  }

  @Test
  void modelSeesACommandAsItWasBeforeTheHandlerChangedIt() {
    RaftProperty.run(
        PLAN,
        service(Payment.codec(1), Codec.int64(), payment -> ++payment.cents[0])
            .asking(random -> new Payment(5))
            .explainedBy(0, (n, any) -> n, (n, payment) -> payment.cents[0] + 1));
  }

  @Test
  void codecThatTrimsANamePassesWithOneWarning() {
    var names =
        service(TRIMMED, Codec.int64(), name -> 1L)
            .asking(random -> " ada" + random.nextInt(5))
            .querying(random -> "bob ")
            .explainedBy(0, (n, any) -> n, (n, name) -> 1L);

    assertThat(warningsOf(names))
        .singleElement()
        .asString()
        .matches("WARNING: .*a codec turns '( ada\\d|bob )' into '(ada\\d|bob)'.*");
  }

  @Test
  void classWithoutEqualsIsComparedByItsFields() {
    Function<Codec<Payment>, List<String>> warnings =
        codec ->
            warningsOf(
                service(codec, Codec.int64(), payment -> payment.uses.incrementAndGet())
                    .asking(random -> new Payment(5)));

    assertThat(warnings.apply(Payment.codec(1))).isEmpty();
    assertThat(warnings.apply(Payment.codec(0)))
        .singleElement()
        .asString()
        .contains("cents={0=5}", "cents={0=0}");
  }

  @Test
  void warningRespectsAToStringThatHidesTheChangedField() {
    record Login(String password) {
      @Override
      public String toString() {
        return "login";
      }
    }
    Codec<Login> codec =
        Codec.of(in -> TRIMMED.encode(in.password()), bytes -> new Login(TRIMMED.decode(bytes)));

    assertThat(warningsOf(service(codec, Codec.int64(), in -> 1L).asking(r -> new Login(" pw"))))
        .singleElement()
        .asString()
        .contains("turns 'login' into 'login', in a field that toString() omits");
  }

  @Test
  void codecThatConsumesItsCommandStillEncodesItOnce() {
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

  @Test
  void reportShowsTheChangedCommandBeforeTheSuspect() {
    var names =
        service(TRIMMED, Codec.int64(), name -> 1L)
            .asking(random -> " ada")
            .explainedBy(0, (n, any) -> n, (n, name) -> 2L);

    assertThatThrownBy(() -> RaftProperty.run(PLAN, names))
        .hasMessageFindingMatch("expects 2\ncodec    turns ' ada' into 'ada'.*\nsuspect");
  }
}
