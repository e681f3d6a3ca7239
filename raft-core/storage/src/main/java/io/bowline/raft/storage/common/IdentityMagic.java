package io.bowline.raft.storage.common;

/// The magic numbers of `DIR/identity`, which tell the two layouts of a directory apart.
public final class IdentityMagic {
  /// ASCII "BOWGIDT1", read as little-endian.
  public static final long GROUP = 0x3154444947574f42L;

  /// ASCII "BOWHOST1", read as little-endian.
  public static final long HOST = 0x3154534f48574f42L;

  private IdentityMagic() {}
}
