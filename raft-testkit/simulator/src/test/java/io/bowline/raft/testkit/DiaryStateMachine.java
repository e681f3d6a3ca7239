package io.bowline.raft.testkit;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;

/// A test state machine that appends each command to a text and replies with the entire text.
final class DiaryStateMachine implements StateMachine<String, String> {
  private String words = "";

  @Override
  public void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      words = (words + " " + batch.command()).trim();
      batch.reply(words);
    }
  }

  @Override
  public String query(String ignored) {
    return words;
  }
}
