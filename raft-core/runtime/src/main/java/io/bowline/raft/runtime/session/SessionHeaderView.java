package io.bowline.raft.runtime.session;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;

/// A reusable holder for the fields of a [SessionHeader], so that applying a command allocates
/// neither a header nor a key. The next [#read] overwrites it, so it must not be retained.
///
/// Owned by the apply stage.
public final class SessionHeaderView {
  private long session;
  private long keyHigh;
  private long keyLow;
  private long sequence;
  private long lowestWanted;

  static SessionHeaderView of(SessionHeader header) {
    SessionHeaderView view = new SessionHeaderView();
    view.session = header.session();
    view.keyHigh = header.key().high();
    view.keyLow = header.key().low();
    view.sequence = header.sequence();
    view.lowestWanted = header.lowestWanted();
    return view;
  }

  /// Reads the header of the cursor's current entry, as [SessionHeader#encode] wrote it.
  public void read(EntryBatch.Cursor entry) {
    session = entry.payloadLong(0);
    keyHigh = entry.payloadLong(Long.BYTES);
    keyLow = entry.payloadLong(2 * Long.BYTES);
    sequence = entry.payloadLong(3 * Long.BYTES);
    lowestWanted = entry.payloadLong(4 * Long.BYTES);
  }

  public long session() {
    return session;
  }

  boolean hasKey(SessionKey key) {
    return keyHigh == key.high() && keyLow == key.low();
  }

  public long sequence() {
    return sequence;
  }

  public long lowestWanted() {
    return lowestWanted;
  }
}
