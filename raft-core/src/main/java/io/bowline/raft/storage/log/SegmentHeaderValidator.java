package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.log.RecoveryScan.refused;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;

/**
 * Checks that the header of a segment fits the place where it was found; a file with another header
 * is refused.
 */
record SegmentHeaderValidator(Path path, SegmentHeader header) {
  /** Files of another owner, or under another's name, are refused, with names. */
  void requireOwn(long number, Identity identity) throws StorageException {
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
              + " is of incarnation "
              + header.incarnation()
              + ", which the identity does not list");
    }
    if (!StorageOptions.isAlignment(header.alignment())) {
      throw refused(path + ": block alignment " + header.alignment() + " is not known");
    }
  }

  /** It goes on where the log before it ends. */
  void requireChain(BlockReplayer before) throws StorageException {
    TermAndMembershipIndex outline = before.outline();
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
