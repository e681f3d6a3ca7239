package io.bowline.raft.transport;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Submitter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The handshake state of one client connection. For each group it holds the bootstrap ID that was
/// confirmed to the client, which tells the group apart from any other created under the same name
/// (identity.md rule 20). The transport keeps one instance per connection, and the host updates it.
/// Thread-safe.
public final class ClientHandshakes {
  private final Map<GroupId, FoundingId> bootstrapIds = new ConcurrentHashMap<>();

  private final Map<String, Runnable> cleanups = new ConcurrentHashMap<>();
  private final String name;
  private final Submitter submitter;
  private volatile boolean ended;

  /// Creates the state for an unauthenticated client.
  public ClientHandshakes() {
    this("");
  }

  /// Creates the state for an authenticated client, whose sessions carry its name. See
  /// [io.bowline.raft.protocol.SessionOpening].
  public ClientHandshakes(String name) {
    this(name, name.isEmpty() ? Submitter.ANONYMOUS : new Submitter(Submitter.Role.CLIENT, name));
  }

  /// Like [#ClientHandshakes(String)], with the identity that `GroupBuilder.admit` sees.
  public ClientHandshakes(String name, Submitter submitter) {
    this.name = name;
    this.submitter = submitter;
  }

  /// Returns the identity with which the client's commands are authorized.
  public Submitter submitter() {
    return submitter;
  }

  /// Returns the client's authenticated name, or an empty string.
  public String name() {
    return name;
  }

  /// Records a successful handshake for the group.
  public void record(GroupId group, FoundingId founding) {
    bootstrapIds.put(group, founding);
  }

  /// Forgets the client's handshake for the group. Called when the client expects a different
  /// bootstrap ID, that is, another group that was created under the same name.
  public void forget(GroupId group) {
    bootstrapIds.remove(group);
  }

  /// Sets the group's cleanup action for when the connection closes, replacing any earlier one.
  /// Runs it immediately if the connection is already closed.
  public void atEnd(GroupId group, Runnable cleanup) {
    atEnd(group, "", cleanup);
  }

  /// Like [#atEnd(GroupId, Runnable)], but replaces only the action for the same purpose.
  public void atEnd(GroupId group, String purpose, Runnable cleanup) {
    cleanups.put(group.value() + "/" + purpose, cleanup);
    if (ended) {
      cleanup.run();
    }
  }

  /// Returns whether the connection has closed.
  public boolean hasEnded() {
    return ended;
  }

  /// Runs the cleanup actions. The transport must call this when the connection closes, or the host
  /// retains the connection.
  public void end() {
    ended = true;
    cleanups.values().forEach(Runnable::run);
  }

  /// Returns the group's bootstrap ID as confirmed in this client's handshake, or null if there was
  /// no handshake or it was refused.
  public @Nullable FoundingId bootstrapId(GroupId group) {
    return bootstrapIds.get(group);
  }
}
