package io.bowline.raft.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Bootstrap progress as seen by one replica.
///
/// @param state this replica's state
/// @param founding the bootstrap ID of its record, or null while fresh
/// @param others the other initial members, sorted by ID
/// @param stopped why bootstrap needs operator action, or null if it is not blocked
public record FoundingStatus(
    Founding.State state,
    @Nullable FoundingId founding,
    List<Standing> others,
    @Nullable String stopped) {
  /// The last known bootstrap state of another initial member.
  public enum Seen {
    /// The member has not been heard from since this process started.
    NOT_MET,
    /// The member is configured to join an existing group and does not bootstrap.
    JOINING,
    /// The member has not yet stored a proposal for the group's initial membership.
    FRESH,
    /// The member has stored the same initial membership as this replica.
    WRITTEN,
    /// The member has stored a different initial membership than this replica.
    WRITTEN_ANOTHER,
    /// The member has completed bootstrap.
    COMPLETE,
    /// The member is configured with different initial members or group settings.
    OTHER_LIST,
    /// Two replicas with this member's node ID are connected.
    TWINS
  }

  /// The bootstrap status of another initial member.
  ///
  /// @param addresses its advertised address and the source of its connection; for [Seen#TWINS],
  ///   those of both replicas
  public record Standing(NodeId id, Seen seen, boolean connected, List<String> addresses) {
    /// Copies the addresses.
    public Standing {
      addresses = List.copyOf(addresses);
    }

    @Override
    public String toString() {
      String text = id + " (" + seen.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      if (seen == Seen.TWINS) {
        text += ": " + String.join(" and ", addresses);
      } else if (seen != Seen.NOT_MET && !connected) {
        text += ", not connected";
      }
      return text + ")";
    }
  }

  /// Copies the list.
  public FoundingStatus {
    others = List.copyOf(others);
  }

  /// Returns a one-line summary for operators, including the members that bootstrap is waiting for.
  public String text() {
    if (state == Founding.State.COMPLETE) {
      return "bootstrap complete, id " + founding;
    }
    if (state == Founding.State.JOINING) {
      return "joining: waiting for the group to add this node. Autopilot, a rebuild or "
          + "replace-host does that automatically; otherwise add the node, or replace the member that has its ID";
    }
    if (stopped != null) {
      return "bootstrap not complete: " + stopped;
    }
    List<String> missing = new ArrayList<>();
    for (Standing other : others) {
      boolean done = other.seen() == Seen.WRITTEN || other.seen() == Seen.COMPLETE;
      if (!done || !other.connected()) {
        missing.add(other.toString());
      }
    }
    return "bootstrap not complete: waiting for "
        + (missing.isEmpty() ? "answers" : String.join(", ", missing));
  }
}
