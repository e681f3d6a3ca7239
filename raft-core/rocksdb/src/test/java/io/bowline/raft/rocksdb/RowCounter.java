package io.bowline.raft.rocksdb;

import io.bowline.raft.rocksdb.engine.Engine;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.Map;

/// Counts the rows that are read from an engine, or written to it. Not thread-safe.
final class RowCounter {
  long rows;

  Engine wrap(Engine engine) {
    return counting(Engine.class, engine);
  }

  private <T> T counting(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Object result = method.invoke(target, arguments);
              switch (method.getName()) {
                case "get" -> rows++;
                case "readPage" -> rows += ((Collection<?>) arguments[2]).size();
                case "write" -> rows += ((Map<?, ?>) arguments[0]).size();
                case "latest", "latestForQueries" ->
                    result = counting(Engine.Reader.class, (Engine.Reader) result);
                case "openView" -> result = counting(Engine.View.class, (Engine.View) result);
                default -> {}
              }
              return result;
            }));
  }
}
