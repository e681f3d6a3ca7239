package io.bowline.raft;

import io.bowline.raft.RaftException.Reason;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageProvider;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The place of a group as a call to open it finds it, before anything is changed: refuses a call
 * that does not fit the directory's life, and says what was found and what is done.
 *
 * @param owner {@code null} if it is empty
 */
record StoragePrecheck(String place, GroupId group, NodeId self, @Nullable Identity owner) {
  private static final GuardedLogger LOG = GuardedLogger.of(GroupBuilder.class); // its caller asked

  static StoragePrecheck at(StorageProvider storage, String place, GroupId group, NodeId self)
      throws RaftException {
    try {
      return new StoragePrecheck(place, group, self, storage.exists() ? storage.owner() : null);
    } catch (StorageException e) {
      throw RaftException.of(e);
    }
  }

  boolean isEmpty() {
    return owner == null;
  }

  /** A second bootstrap would forget what the first one's directory has promised. */
  void requireEmptyToBootstrap() throws RaftException {
    if (owner != null) {
      boolean joined = owner.past().joined();
      throw new RaftException(
          joined ? Reason.MADE_BY_JOIN : Reason.MADE_BY_BOOTSTRAP,
          holds(owner)
              + (joined ? ": call join() or resume()" : ": resume it")
              + ", or choose an empty directory");
    }
  }

  /**
   * To resume a founder in silence would hide that it is no new node, and perhaps of another group.
   */
  void requireNoFounderToJoin() throws RaftException {
    if (owner != null && !owner.past().joined()) {
      throw new RaftException(
          Reason.MADE_BY_BOOTSTRAP,
          holds(owner)
              + ": resume it; to join, choose an empty directory, or run `tools renew` on this one");
    }
  }

  void requireOneToResume() throws RaftException {
    if (owner == null) {
      throw new RaftException(
          Reason.NO_DIRECTORY,
          place
              + " holds no storage: if it held one, the path is wrong or its disk is not mounted;"
              + " bootstrap makes one for a new group, join for a group that exists");
    }
  }

  private String holds(Identity found) {
    return place
        + " holds node "
        + found.node()
        + " of group "
        + found.group()
        + " and cluster "
        + found.cluster()
        + " already, "
        + life(found);
  }

  /** One line for each start. */
  void say(String call, Identity opened) {
    String done =
        owner != null
            ? "found directory " + opened.incarnation() + ", " + life(owner) + ": resumes it"
            : "found nothing: made directory "
                + opened.incarnation()
                + (opened.past().joined() ? ", which waits to be added" : " for a new group");
    LOG.about(self, group).info(call + " in " + place + " " + done);
  }

  private static String life(Identity found) {
    String made =
        !found.past().joined()
            ? "made by bootstrap"
            : found.before().isEmpty() ? "made by join" : "made by join or renew";
    String state =
        switch (found.founding().state()) {
          case FRESH, WRITTEN -> "not founded yet";
          case JOINING -> "waiting to be added";
          case COMPLETE -> "of founding " + found.founding().id();
        };
    List<Identity.Recovered> recoveries = found.past().recoveries();
    if (recoveries.isEmpty()) {
      return made + ", " + state;
    }
    Identity.Recovered last = recoveries.get(recoveries.size() - 1);
    return made + ", " + state + ", recovered from founding " + last.from() + " at " + last.entry();
  }
}
