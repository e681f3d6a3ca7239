package io.bowline.raft.storage.common;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.BootArchive.Verdict;
import io.bowline.raft.storage.Identity.Starts;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The contents of a [BootFile], and their encoding (docs/design/formats.md).
///
/// A boot ID in these records is a fact that stays true. The absence of one proves something only
/// for starts that kept the records up to date, which an older release does not do. Each start that
/// pushes a boot ID out of the identity's history therefore checks that it directly follows the
/// last start that did so. If not, it copies the whole history, and trusts no absence before that
/// copy.
///
/// Not thread-safe.
public final class BootRecords {
  private static final int MAX_LINKS = 4096;
  private static final int MAX_BOOTS_PER_LINK = 8;

  // The magic number is ASCII "BOWBOOT1", read as little-endian.
  private static final long MAGIC = 0x31544f4f42574f42L;
  private static final int VERSION = 1;
  private static final int FIXED_BYTES = 84;
  private static final int LINK_BYTES = 20;
  private static final int BOOT_BYTES = 16;
  static final int MAX_BYTES =
      FIXED_BYTES
          + Long.BYTES * Starts.KEPT
          + MAX_LINKS * (LINK_BYTES + BOOT_BYTES * MAX_BOOTS_PER_LINK)
          + Integer.BYTES;

  private static final BootId NO_START = new BootId(0, 0);

  /// The high halves of a local and a remote incarnation. The replicas of a host directory share
  /// that half, and a host stores one boot ID for all of them.
  record Link(long self, long peer) {}

  private final long owner;

  /// The boot IDs that each peer may remember, oldest first. Ordered by the time of update.
  private final Map<Link, List<BootId>> links = new LinkedHashMap<>();

  /// The identity's history when these records last lost track of the starts, or null.
  private @Nullable Starts inherited;

  /// From this counter on, the records hold every boot ID that a peer may have stored.
  private long completeFrom = Long.MAX_VALUE;

  /// An operator has confirmed that the starts below this counter are this directory's.
  private long confirmedBelow;

  // The last call of onStart. A crash may have kept the later boot ID from reaching the identity.
  private BootId previousStart = NO_START;
  private BootId lastStart = NO_START;

  /// Creates the records of a new directory.
  public BootRecords(long owner) {
    this.owner = owner;
  }

  /// Accounts for a start that pushes the oldest boot ID out of the history `before`.
  void onStart(Starts before, BootId next) {
    if (!before.current().equals(lastStart) && !before.current().equals(previousStart)) {
      inherited = before;
      completeFrom = before.counter() - before.nonces().size() + 1;
    }
    previousStart = before.current();
    lastStart = next;
  }

  /// Drops what the history contradicts, as after a restore that left this file in place.
  void retainConsistentWith(Starts history) {
    for (List<BootId> boots : links.values()) {
      boots.removeIf(boot -> !history.holds(boot) && !history.hasForgotten(boot));
    }
    links.values().removeIf(List::isEmpty);
    if (confirmedBelow > history.counter()) {
      confirmedBelow = 0;
    }
  }

  void confirm(Starts history) {
    confirmedBelow = history.counter();
  }

  Verdict find(Link link, BootId boot) {
    // Search all links, because a host's replicas share what any one of them has stored.
    if (links.values().stream().anyMatch(boots -> boots.contains(boot))
        || (inherited != null && inherited.holds(boot))) {
      return Verdict.OWN;
    }
    List<BootId> boots = links.getOrDefault(link, List.of());
    // A peer whose own disk went back in time may remember a boot ID that add() has dropped.
    boolean mayBeDropped = !boots.isEmpty() && boot.counter() < boots.getFirst().counter();
    if (boot.counter() >= completeFrom && !mayBeDropped) {
      return Verdict.FOREIGN;
    }
    return boot.counter() < confirmedBelow ? Verdict.OWN : Verdict.UNKNOWN;
  }

  /// Adds the current boot ID to a link, and returns false if the link had it already.
  boolean add(Link link, @Nullable BootId remembered, BootId current) {
    List<BootId> boots = links.getOrDefault(link, new ArrayList<>());
    if (boots.contains(current)) {
      return false;
    }
    if (remembered != null && !remembered.equals(current)) {
      // Later boot IDs stay, because the peer may still be writing one of them.
      boots.removeIf(boot -> boot.counter() <= remembered.counter());
      boots.add(0, remembered);
    }
    boots.add(current);
    while (boots.size() > MAX_BOOTS_PER_LINK) {
      onEvicted(boots.remove(1));
    }
    links.remove(link);
    links.put(link, boots);
    if (links.size() > MAX_LINKS) {
      var oldest = links.values().iterator();
      oldest.next().forEach(this::onEvicted);
      oldest.remove();
    }
    return true;
  }

  private void onEvicted(BootId boot) {
    completeFrom = Math.max(completeFrom, boot.counter() + 1);
  }

  byte[] encode() {
    List<Long> nonces = inherited == null ? List.of() : inherited.nonces();
    int linkBytes = links.values().stream().mapToInt(b -> LINK_BYTES + BOOT_BYTES * b.size()).sum();
    byte[] bytes = new byte[FIXED_BYTES + Long.BYTES * nonces.size() + linkBytes + Integer.BYTES];
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(MAGIC).putInt(VERSION).putInt(links.size()).putLong(owner);
    out.putLong(completeFrom).putLong(confirmedBelow);
    put(out, previousStart);
    put(out, lastStart);
    out.putLong(inherited == null ? 0 : inherited.counter()).putInt(nonces.size());
    nonces.forEach(out::putLong);
    links.forEach((link, boots) -> {
      out.putLong(link.self()).putLong(link.peer()).putInt(boots.size());
      boots.forEach(boot -> put(out, boot));
    });
    out.putInt(FieldCodec.checksum(out, 0, out.position(), new CRC32C()));
    return bytes;
  }

  private static void put(ByteBuffer out, BootId boot) {
    out.putLong(boot.counter()).putLong(boot.nonce());
  }

  /// Returns empty records if the bytes are corrupt, of another format or of another owner.
  static BootRecords decode(byte[] bytes, long owner) {
    ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    int end = bytes.length - Integer.BYTES;
    if (end < FIXED_BYTES
        || in.getInt(end) != FieldCodec.checksum(in, 0, end, new CRC32C())
        || in.getLong(0) != MAGIC
        || in.getInt(8) != VERSION
        || in.getLong(16) != owner) {
      return new BootRecords(owner);
    }
    try {
      return decode(in.position(24).limit(end), in.getInt(12), owner);
    } catch (BufferUnderflowException | IllegalArgumentException _) {
      return new BootRecords(owner);
    }
  }

  private static BootRecords decode(ByteBuffer in, int linkCount, long owner) {
    BootRecords records = new BootRecords(owner);
    records.completeFrom = in.getLong();
    records.confirmedBelow = in.getLong();
    records.previousStart = bootId(in);
    records.lastStart = bootId(in);
    long counter = in.getLong();
    List<Long> nonces = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      nonces.add(in.getLong());
    }
    records.inherited = counter == 0 ? null : new Starts(counter, nonces);
    for (int i = 0; i < linkCount; i++) {
      List<BootId> boots = new ArrayList<>();
      records.links.put(new Link(in.getLong(), in.getLong()), boots);
      for (int left = in.getInt(); left > 0; left--) {
        boots.add(bootId(in));
      }
    }
    return records;
  }

  private static BootId bootId(ByteBuffer in) {
    return new BootId(in.getLong(), in.getLong());
  }
}
