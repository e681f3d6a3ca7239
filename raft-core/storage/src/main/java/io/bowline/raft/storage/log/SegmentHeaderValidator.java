package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.log.RecoveryScan.refused;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;

/// Checks that a segment header matches its file name, its directory and the preceding segment.
record SegmentHeaderValidator(Path path, SegmentHeader header) {
  /// Rejects a segment that was renamed or belongs to another replica.
  void requireOwner(long number, Identity identity) throws StorageException {
    if (header.number() != number) {
      throw refused(
          path + " holds segment " + header.number() + ": files were exchanged or renamed");
    }
    String where = path.toString();
    Identity.requireSame(where, "cluster", header.cluster().value(), identity.cluster().value());
    Identity.requireSame(where, "group", header.group().value(), identity.group().value());
    Identity.requireSame(where, "node", header.node().value(), identity.node().value());
    if (!identity.owns(header.incarnation())) {
      throw refused(
          path
              + " belongs to incarnation "
              + header.incarnation()
              + ", which the identity file does not list, so another replica wrote this "
              + "log file");
    }
    if (!StorageOptions.isAlignment(header.alignment())) {
      throw refused(path + ": unsupported block alignment " + header.alignment());
    }
  }

  /// Requires the segment to start where the preceding log ends.
  void requireContiguous(BlockReplayer before) throws StorageException {
    TermAndMembershipIndex outline = before.termIndex();
    if (!header.previous().equals(outline.last())
        || header.first() != outline.last().index() + 1
        || header.firstBlock() <= before.appliedNumber()) {
      throw refused(
          path
              + " says that it follows "
              + header.previous()
              + " and begins with block "
              + header.firstBlock()
              + ", but the log before it ends at "
              + outline.last()
              + " with block "
              + before.appliedNumber());
    }
  }
}
