package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import org.jspecify.annotations.Nullable;

/**
 * The group's feature level and application level as far as this node has applied its log, beside
 * those that it has itself. What is applied is committed and durable here, so whatever a level
 * allows may be written from then on; a raise that is merely appended may still be overwritten, and
 * allows nothing. Written by the apply stage, read by any thread.
 */
public final class CompatibilityLevels {
  private final int ownApplication;
  private volatile int feature = 1;
  private volatile int application = 1;

  public CompatibilityLevels(int ownApplication) {
    this.ownApplication = ownApplication;
  }

  /** Of the formats that may be written: entries, messages, files. */
  int feature() {
    return feature;
  }

  public int application() {
    return application;
  }

  /** The state has been brought under these settings. */
  void applied(GroupSettings settings) {
    feature = settings.featureLevel();
    application = settings.applicationLevel();
  }

  /** Why this node cannot go on behind that membership; null if it can. */
  @Nullable String lack(MembershipAt committed) {
    GroupSettings settings = committed.membership().settings();
    String group = "the group, at index " + committed.id().index() + ",";
    return lack(settings.featureLevel(), settings.applicationLevel(), group);
  }

  /** Why this node is too old for {@code what}, which is at these levels; null if it is not. */
  public @Nullable String lack(int featureLevel, int applicationLevel, String what) {
    if (featureLevel > Membership.FEATURE_LEVEL) {
      return new NewerFormatException(what, featureLevel).getMessage();
    }
    if (applicationLevel > ownApplication) {
      return what
          + " needs application level "
          + applicationLevel
          + ", and this application has level "
          + ownApplication
          + ": start a newer version; see docs/operations/upgrade.md";
    }
    return null;
  }

  /** The same as an exception, for a state that must not be taken up. */
  void require(MembershipAt committed) throws StorageException {
    String lack = lack(committed);
    if (lack != null) {
      throw new StorageException(lack);
    }
  }
}
