package io.bowline.raft.grpc.internal.net;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import java.util.concurrent.TimeUnit;

/// Reports that an incoming message is taking long, but that its bytes keep arriving. A client
/// cannot otherwise tell a slow link from a silent node. Confined to the connection's event loop.
public final class SlowMessageTracer extends ClientStreamTracer {
  /// Well below a client's default attempt timeout.
  private static final long REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Runnable onProgress;
  private boolean inMessage;

  /// When the current message began to arrive, or was last reported.
  private long sinceNanos;

  public SlowMessageTracer(Runnable onProgress) {
    this.onProgress = onProgress;
  }

  /// Returns a factory that traces the replies of an outgoing call.
  public static Factory factory(Runnable onProgress) {
    return new Factory() {
      @Override
      public ClientStreamTracer newClientStreamTracer(StreamInfo info, Metadata headers) {
        return new SlowMessageTracer(onProgress);
      }
    };
  }

  @Override
  public void inboundWireSize(long bytes) {
    long now = System.nanoTime();
    if (!inMessage) {
      inMessage = true;
      sinceNanos = now;
    } else if (bytes > 0 && now - sinceNanos >= REPORT_NANOS) {
      sinceNanos = now;
      onProgress.run();
    }
  }

  @Override
  public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
    inMessage = false;
  }
}
