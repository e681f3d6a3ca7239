package io.bowline.raft.examples.recipes;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import java.util.ArrayList;
import java.util.List;

/// A batch of one command, for a test that chooses the entry's index, term and level.
record OneCommand<C, R>(long index, long term, int applicationLevel, C command, List<R> replies)
    implements CommittedBatch<C, R> {
  OneCommand(long index, long term, int applicationLevel, C command) {
    this(index, term, applicationLevel, command, new ArrayList<>());
  }

  R applyTo(StateMachine<C, R> state) throws Exception {
    state.apply(this);
    return replies.getFirst();
  }

  @Override
  public boolean next() {
    return replies.isEmpty();
  }

  @Override
  public long timeNanos() {
    return index;
  }

  @Override
  public void reply(R reply) {
    replies.add(reply);
  }
}
