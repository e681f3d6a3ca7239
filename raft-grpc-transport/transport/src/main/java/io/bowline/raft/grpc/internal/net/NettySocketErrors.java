package io.bowline.raft.grpc.internal.net;

import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.unix.Errors;
import java.net.ConnectException;
import java.util.Locale;

/// Classifies socket errors, whose messages the C library translates. Without Netty's epoll
/// transport, error numbers are unavailable and only English messages are recognized.
public final class NettySocketErrors {
  private static final int LINUX_EADDRINUSE = -98;

  private NettySocketErrors() {}

  public static boolean isRefused(ConnectException error) {
    return mentions(error, "refused")
        || (Epoll.isAvailable() && hasErrno(error, Errors.ERROR_ECONNREFUSED_NEGATIVE));
  }

  public static boolean isReset(Throwable error) {
    return mentions(error, "reset")
        || mentions(error, "broken pipe")
        || (Epoll.isAvailable()
            && (hasErrno(error, Errors.ERRNO_ECONNRESET_NEGATIVE)
                || hasErrno(error, Errors.ERRNO_EPIPE_NEGATIVE)));
  }

  public static boolean isAddressInUse(Throwable error) {
    return mentions(error, "in use") || (Epoll.isAvailable() && hasErrno(error, LINUX_EADDRINUSE));
  }

  private static boolean hasErrno(Throwable error, int errno) {
    if (error instanceof Errors.NativeIoException nativeError) {
      return nativeError.expectedErr() == errno;
    }
    // A ConnectException has no number, so compare with this locale's text for the number.
    String sample = String.valueOf(new Errors.NativeIoException("", errno).getMessage());
    return mentions(error, sample.substring(sample.indexOf(':') + 1));
  }

  private static boolean mentions(Throwable error, String text) {
    return String.valueOf(error.getMessage())
        .toLowerCase(Locale.ROOT)
        .contains(text.toLowerCase(Locale.ROOT));
  }
}
