package io.bowline.raft.testkit;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.checks.model.QueryModel;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// A sequential model whose state is a single value. See [ServiceUnderTest#explainedBy].
record SingleValueModel<S, C, R>(
    S initial,
    BiFunction<? super S, ? super C, ? extends S> change,
    ServiceUnderTest.Answer<? super S, ? super C, ? extends R> answer,
    Codec<R> replies)
    implements Model<S, Request<C>, R> {
  @Override
  public boolean isRead(Request<C> request) {
    return request.query();
  }

  @Override
  public @Nullable S step(S state, Request<C> request, @Nullable R output) {
    S after = after(state, request);
    if (output == null) {
      return after;
    }
    R expected = answer.of(state, after, request.value());
    boolean possible =
        output.equals(expected)
            || (expected != null && QueryModel.matches(replies, expected, output));
    return possible ? after : null;
  }

  @Override
  public R expected(S state, Request<C> request) {
    return answer.of(state, after(state, request), request.value());
  }

  private S after(S state, Request<C> request) {
    return request.query() ? state : change.apply(state, request.value());
  }
}
