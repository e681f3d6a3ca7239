package io.bowline.raft.runtime;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The directory that answers under the id of each peer, for lines that say why one is of no help.
 * Safe from any thread.
 */
final class PeersMet {
  private final Map<NodeId, Incarnation> answering = new LinkedHashMap<>();

  /** That directory answers now, or none; whether it is another one than before. */
  synchronized boolean met(NodeId id, @Nullable Incarnation directory) {
    if (directory == null) {
      answering.remove(id);
      return false;
    }
    return !directory.equals(answering.put(id, directory));
  }

  /**
   * Why the directory that answers for that id is not the member; null if it is, or none answers.
   */
  synchronized @Nullable String doesNotCount(NodeId id, Membership inForce) {
    Incarnation directory = answering.get(id);
    Member member = inForce.member(id);
    if (directory == null
        || member == null
        || member.incarnation() == null
        || inForce.names(new Peer(id, directory))) {
      return null;
    }
    return id
        + " does not count: it answers with directory "
        + directory
        + ", the member is "
        + member.incarnation();
  }

  /**
   * A sentence about each other voter.
   *
   * @param complaints what was last amiss in the handshake with a node, or null
   */
  synchronized List<String> voters(
      NodeId self, Membership inForce, Function<NodeId, @Nullable String> complaints) {
    List<String> said = new ArrayList<>();
    for (Member member : inForce.members()) {
      NodeId id = member.id();
      if (member.role().votes() && !id.equals(self)) {
        String stranger = doesNotCount(id, inForce);
        said.add(
            stranger != null
                ? stranger
                : answering.containsKey(id)
                    ? id + " is connected"
                    : unreached(member, complaints.apply(id)));
      }
    }
    return said;
  }

  private static String unreached(Member member, @Nullable String complaint) {
    return member.id()
        + " cannot be reached at "
        + member.address()
        + (complaint == null ? "" : " (" + complaint + ")");
  }
}
