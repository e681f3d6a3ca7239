package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.testkit.service.QueryWorkload;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Served;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Presents an older version of a service with the types of the current one, so that one cluster
/// and one set of checks can hold both. Commands and replies cross between the versions as bytes,
/// as they do between real nodes.
///
/// @param <C> the current command type
/// @param <R> the current reply type
/// @param <D> the older command type
/// @param <S> the older reply type
record PreviousVersion<C, R, D, S>(Served<C, R> current, Served<D, S> old, CommandBytes<C> bytes)
    implements Served<C, R> {
  @Override
  public Codec<C> commands() {
    return Codec.of(
        current.commands()::encode,
        encoded -> {
          var _ = old.commands().decode(encoded.duplicate()); // Throws as the old node would.
          return current.commands().decode(encoded);
        });
  }

  @Override
  public Codec<R> replies() {
    return current.replies();
  }

  @Override
  public C command(RandomGenerator random, long serial) {
    return current.command(random, serial);
  }

  @Override
  public int applicationLevel() {
    return old.applicationLevel();
  }

  @Override
  public Map<Integer, Codec<?>> legacyCommands() {
    return old.legacyCommands();
  }

  @Override
  public Replica<C, R> replica() {
    return convert(old.replica());
  }

  private static <T, U> U transcode(T value, Codec<T> from, Codec<U> to) {
    return to.decode(ByteBuffer.wrap(from.encode(value)));
  }

  private R toCurrent(S reply) {
    byte[] encoded = old.replies().encode(reply);
    R converted = current.replies().decode(ByteBuffer.wrap(encoded));
    if (!Arrays.equals(encoded, current.replies().encode(converted))) {
      throw new IllegalStateException(
          "the two versions encode the reply "
              + reply
              + " differently, so their session tables would diverge. Keep the encoding until the"
              + " application level is raised");
    }
    return converted;
  }

  private Replica<C, R> convert(Replica<D, S> replica) {
    return proxy(replica, Replica.class);
  }

  /// Gives a handler the types with which the run's workload calls its query, if it does.
  private QueryType.Handler<?, ?> convert(QueryType.Handler<?, ?> handler) {
    for (QueryWorkload<?, ?> workload : current.typedQueries()) {
      if (workload.type().name().equals(handler.type().name())) {
        return convert(handler, workload.type());
      }
    }
    return handler;
  }

  private static <P, B, Q, A> QueryType.Handler<Q, A> convert(
      QueryType.Handler<P, B> handler, QueryType<Q, A> type) {
    return type.handledBy(request -> {
      P oldRequest = transcode(request, type.requests(), handler.type().requests());
      B reply = handler.answerer().answer(oldRequest);
      return transcode(reply, handler.type().replies(), type.replies());
    });
  }

  /// A proxy keeps every optional interface of the target, which a node finds with instanceof.
  // The cast is safe because the handler converts every value of the older types.
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private <T extends StateMachine<C, R>> T proxy(StateMachine<D, S> target, Class<?> required) {
    Set<Class<?>> interfaces = new LinkedHashSet<>(List.of(required));
    for (Class<?> type = target.getClass(); type != null; type = type.getSuperclass()) {
      Arrays.stream(type.getInterfaces())
          .filter(each ->
              each == CallStore.class
                  || each.getPackageName().equals(StateMachine.class.getPackageName()))
          .forEach(interfaces::add);
    }
    InvocationHandler handler = (_, method, arguments) -> invoke(target, method, arguments);
    return (T)
        Proxy.newProxyInstance(
            Replica.class.getClassLoader(), interfaces.toArray(Class<?>[]::new), handler);
  }

  // The casts are safe because the method names identify the types.
  @SuppressWarnings("unchecked")
  private @Nullable Object invoke(StateMachine<D, S> target, Method method, Object[] arguments)
      throws Throwable {
    if (method.getName().equals("apply")) {
      target.apply(new ConvertingBatch<>(this, (CommittedBatch<C, R>) arguments[0]));
      return null;
    } else if (method.getName().equals("query")) {
      return toCurrent(
          target.query(transcode((C) arguments[0], current.commands(), old.commands())));
    }
    Object result;
    try {
      result = method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
    return result == null
        ? null
        : switch (method.getName()) {
          case "recoverAfterCrash" -> convert((Replica<D, S>) result);
          case "asTimedStateMachine" -> proxy((StateMachine<D, S>) result, TimedStateMachine.class);
          case "tick" -> transcode((D) result, old.commands(), current.commands());
          case "queryHandlers" ->
              ((List<QueryType.Handler<?, ?>>) result).stream().map(this::convert).toList();
          default -> result;
        };
  }

  private record ConvertingBatch<C, R, D, S>(
      PreviousVersion<C, R, D, S> versions, CommittedBatch<C, R> batch)
      implements CommittedBatch<D, S> {
    @Override
    public boolean next() {
      return batch.next();
    }

    @Override
    public long index() {
      return batch.index();
    }

    @Override
    public long term() {
      return batch.term();
    }

    @Override
    public long timeNanos() {
      return batch.timeNanos();
    }

    @Override
    public int featureLevel() {
      return batch.featureLevel();
    }

    @Override
    public int applicationLevel() {
      return batch.applicationLevel();
    }

    @Override
    public D command() {
      var _ = batch.command(); // Decodes the entry.
      return versions.old.commands().decode(versions.bytes.lastDecoded());
    }

    @Override
    public void reply(S reply) {
      batch.reply(versions.toCurrent(reply));
    }

    @Override
    public void signal(String key) {
      batch.signal(key);
    }

    @Override
    public List<StateRecord> records() {
      return batch.records();
    }
  }
}
