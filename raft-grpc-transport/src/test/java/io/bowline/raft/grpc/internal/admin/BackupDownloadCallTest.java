package io.bowline.raft.grpc.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BackupDownloadCallTest {
  private final List<String> events = new ArrayList<>();
  private long seconds;

  private final class RecordingCall extends ClientCall<AdminRequest, AdminReply> {
    @Override
    public void start(Listener<AdminReply> listener, Metadata headers) {}

    @Override
    public void request(int replies) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      events.add("cancel");
    }

    @Override
    public void halfClose() {
      events.add("half-close");
    }

    @Override
    public void sendMessage(AdminRequest message) {
      events.add("message at " + seconds);
    }
  }

  /** After an interrupt, gRPC cancels the call but still reads the replies that have arrived. */
  @Test
  void sendsAMessageEveryThreeSecondsUntilItIsCancelled() {
    var call = new BackupDownloadCall(new RecordingCall(), () -> TimeUnit.SECONDS.toNanos(seconds));
    call.halfClose();
    for (; seconds <= 7; seconds++) {
      call.request(1);
    }
    call.cancel("interrupted", null);
    seconds += 3;
    call.request(1);

    assertThat(events).containsExactly("message at 3", "message at 6", "cancel");
  }
}
