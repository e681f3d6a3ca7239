package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.threads.DaemonThreadFactory;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// Makes the JIT compiler optimize AES-GCM, once per JVM, on a background thread.
///
/// The JDK uses the processor's AES instructions only in fully optimized code, and a large record
/// takes over a hundred times as long until then. The compiler chooses methods by their number of
/// calls, so the few large records of a busy connection leave the cipher waiting behind all other
/// code. This class encrypts many small records instead.
///
/// Thread-safe.
public final class CipherWarmup {
  /// A client that transfers less, such as a command-line tool, would not recover the cost.
  private static final long MIN_CLIENT_BYTES = 1 << 20;

  /// Enough calls on each path for the compiler to queue it.
  private static final int FAST_RECORDS = 24_000;

  /// The compiler drops a queued method that has not run for 50 ms, so these records follow.
  private static final int SLOW_RECORDS = 1_000;

  private static final long SLOW_RECORD_NANOS = 5_000_000;
  private static final int SMALL_RECORD_BYTES = 97;
  private static final int LARGE_RECORD_BYTES = 16 << 10;

  /// Odd, so that large records alternate between the two buffers.
  private static final int LARGE_RECORD_INTERVAL = 499;

  private static final AtomicBoolean STARTED = new AtomicBoolean();
  private static final AtomicLong CLIENT_BYTES = new AtomicLong();

  private CipherWarmup() {}

  /// Starts the warm-up, unless it has already started.
  public static void start() {
    if (STARTED.compareAndSet(false, true)) {
      try {
        new DaemonThreadFactory("bowline-cipher-warmup")
            .newThread(() -> run(CipherWarmup::newCipher))
            .start();
      } catch (OutOfMemoryError _) {
        // The warm-up is optional, and must not fail the caller's connection.
      }
    }
  }

  /// Counts the bytes that a client sends or receives over TLS, and starts once they add up.
  public static void countClientBytes(int bytes) {
    if (!isStarted() && CLIENT_BYTES.addAndGet(bytes) >= MIN_CLIENT_BYTES) {
      start();
    }
  }

  public static boolean isStarted() {
    return STARTED.get();
  }

  static Cipher newCipher() throws GeneralSecurityException {
    return Cipher.getInstance("AES/GCM/NoPadding");
  }

  static void run(Callable<Cipher> ciphers) {
    try {
      Cipher cipher = ciphers.call();
      // Only the JDK's own provider gets the AES instructions from the JIT compiler.
      if (cipher.getProvider().getName().equals("SunJCE")) {
        encryptAndDecrypt(cipher, FAST_RECORDS + SLOW_RECORDS);
      }
    } catch (Exception | Error e) {
      // An uncaught error could end the application, and FIPS providers refuse with errors.
      GuardedLogger.of(CipherWarmup.class).debug("skipped the warm-up of AES-GCM: " + e);
    }
  }

  /// Uses the cipher as the JDK's TLS 1.3 does: in place, with a header, on heap and direct
  /// buffers, and with records of many lengths. The compiler omits every path that it has not seen,
  /// so the first real record on such a path would discard the optimized code.
  static void encryptAndDecrypt(Cipher cipher, int records) throws GeneralSecurityException {
    SecretKeySpec key = new SecretKeySpec(new byte[16], "AES"); // It protects nothing.
    byte[] header = new byte[5];
    ByteBuffer direct = ByteBuffer.allocateDirect(2 * LARGE_RECORD_BYTES);
    ByteBuffer heap = ByteBuffer.allocate(2 * LARGE_RECORD_BYTES);
    for (int i = 0; i < records; i++) {
      if (i >= FAST_RECORDS) {
        LockSupport.parkNanos(SLOW_RECORD_NANOS);
      }
      int length =
          1 + i % SMALL_RECORD_BYTES + (i % LARGE_RECORD_INTERVAL == 0 ? LARGE_RECORD_BYTES : 0);
      ByteBuffer record = (i % 2 == 0 ? heap : direct).limit(header.length + length);
      var nonce = new GCMParameterSpec(128, ByteBuffer.allocate(12).putInt(i).array());
      for (int mode : new int[] {Cipher.ENCRYPT_MODE, Cipher.DECRYPT_MODE}) {
        cipher.init(mode, key, nonce);
        cipher.updateAAD(header);
        ByteBuffer input = record.position(header.length).duplicate();
        cipher.doFinal(input, record.limit(record.capacity()));
        record.flip();
      }
    }
  }
}
