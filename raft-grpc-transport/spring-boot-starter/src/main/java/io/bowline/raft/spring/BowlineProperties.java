package io.bowline.raft.spring;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties under {@code bowline}.
 *
 * @param cluster Name of this installation, the same on all of its nodes. Required.
 * @param group Name of the group.
 * @param node Id of this node, a key of bowline.members. Required.
 * @param members Address (host:port) of each member by its id, the same on all nodes. It founds the
 *     group; afterwards it only says where to dial. Required.
 * @param listen Address (host:port) to listen at, if it is not this node's in bowline.members.
 * @param directory Directory of this node's log and snapshots, on a disk that outlives the process.
 *     Required.
 * @param start What the directory is expected to hold. Set bootstrap for the first start only: a
 *     node that has lost its directory must not begin anew.
 * @param heartbeatInterval Time between two heartbeats of a leader.
 * @param electionTimeout Time without a leader after which a node begins an election.
 * @param timeout Deadline of each call of the node and of the client.
 * @param tls Files of mutual TLS. They or bowline.plaintext are required.
 * @param plaintext No TLS: whoever reaches the node may read and write all, and speak as any
 *     member.
 * @param admin Whether operators are served, as by tools admin. With TLS they need a certificate of
 *     that role; without it anybody may.
 */
@ConfigurationProperties("bowline")
public record BowlineProperties(
    @DefaultValue("") String cluster,
    @DefaultValue("main") String group,
    @DefaultValue("") String node,
    @DefaultValue Map<String, String> members,
    @DefaultValue("") String listen,
    @DefaultValue("") String directory,
    @DefaultValue("resume") Start start,
    @DefaultValue("100ms") Duration heartbeatInterval,
    @DefaultValue("1s") Duration electionTimeout,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue TlsFiles tls,
    @DefaultValue("false") boolean plaintext,
    @DefaultValue("false") boolean admin) {
  /**
   * The files of mutual TLS, all three or none.
   *
   * @param certificate PEM file of this node's certificate, for bowline://CLUSTER/node/ID.
   * @param key PEM file of its key, PKCS #8.
   * @param authorities PEM file of the authorities whose certificates are believed.
   */
  public record TlsFiles(
      @DefaultValue("") String certificate,
      @DefaultValue("") String key,
      @DefaultValue("") String authorities) {
    private long given() {
      return Stream.of(certificate, key, authorities).filter(file -> !file.isEmpty()).count();
    }

    /** Empty for plaintext. */
    Optional<Tls> read() {
      return given() == 0
          ? Optional.empty()
          : Optional.of(Tls.of(Path.of(certificate), Path.of(key), Path.of(authorities)));
    }
  }

  /** The ways to open a group; see {@link io.bowline.raft.GroupBuilder}. */
  public enum Start {
    /** The directory is empty, and the members found a new group. */
    BOOTSTRAP,
    /** The directory is that of an earlier start. */
    RESUME,
    /** Whichever fits the directory. */
    BOOTSTRAP_OR_RESUME,
    /**
     * Resumes what is there; a node that has lost its directory joins, and waits to replace its id.
     */
    RESUME_OR_JOIN,
    /** The node waits to be added to a group that runs. */
    JOIN
  }

  /** Says all that is missing at once. */
  public BowlineProperties {
    members = Map.copyOf(members);
    Problems problems = new Problems("the properties of Bowline");
    problems.unless(!cluster.isEmpty(), "bowline.cluster is not set: name this installation");
    problems.unless(!directory.isEmpty(), "bowline.directory is not set: name one for the log");
    problems.unless(
        members.containsKey(node),
        "bowline.node='%s' is none of bowline.members=%s: set bowline.members.ID=host:port for each node, this one too",
        node,
        new TreeMap<>(members));
    problems.unless(
        tls.given() % 3 == 0,
        "bowline.tls=%s: set certificate, key and authorities, or none of them",
        tls);
    problems.unless(
        plaintext == (tls.given() == 0),
        "bowline.plaintext=%s: set either bowline.tls or bowline.plaintext=true",
        plaintext);
    problems.throwIfAny();
  }

  /** In the order of the ids: all founders must have the same list, however they were told it. */
  Membership membership() {
    return Membership.of(
        new TreeMap<>(members)
            .entrySet().stream()
                .map(member -> Member.voter(NodeId.of(member.getKey()), member.getValue()))
                .toArray(Member[]::new));
  }

  String address() {
    return Objects.requireNonNull(members.get(node));
  }

  Path path() {
    return Path.of(directory);
  }

  RaftConfig config() {
    return RaftConfig.builder()
        .heartbeatInterval(heartbeatInterval)
        .electionTimeout(electionTimeout)
        .proposalTimeout(timeout)
        .build();
  }
}
