package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.protocol.Message.AppendEntries;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.LongAdder;

/// Counts the appends with entries that a Bowline server sends, because no metric does.
public final class AppendCounter {
  public final LongAdder appends = new LongAdder();
  public final LongAdder entries = new LongAdder();

  /// Wraps the transport in a proxy, which also fits the baseline's version of the interface.
  Transport observe(Transport real) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("send")
              && arguments[2] instanceof AppendEntries append
              && append.entries().count() > 0) {
            appends.increment();
            entries.add(append.entries().count());
          }
          try {
            return method.invoke(real, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?> type = real.getClass();
    return (Transport) Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), handler);
  }
}
