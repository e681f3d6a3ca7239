package com.example.store;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import java.util.Map;
import java.util.TreeMap;

/**
 * A key-value store. The command {@code key=value} returns the previous value. A query is a key.
 */
final class Store implements StateMachine<String, String> {
  private final Map<String, String> values = new TreeMap<>();

  @Override
  public void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      String[] put = batch.command().split("=", 2);
      String before = values.put(put[0], put.length > 1 ? put[1] : "");
      batch.reply(before == null ? "" : before);
    }
  }

  @Override
  public String query(String key) {
    return values.getOrDefault(key, "");
  }
}
