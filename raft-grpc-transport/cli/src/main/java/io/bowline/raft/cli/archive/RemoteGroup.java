package io.bowline.raft.cli.archive;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.Survey.Seen;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.AppliedEntriesView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import io.bowline.raft.grpc.proto.ReadAppliedRequest;
import io.bowline.raft.model.AppliedEntries;
import io.bowline.raft.model.CorruptFrameException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome.Committed;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a group's applied entries and backups from whichever member can serve them.
 *
 * <p>A read stays with the member that served the last one. If that fails, it tries the other known
 * members, and then all members that a new survey finds. Regular surveys in the background discover
 * new members before the old ones leave. They also lead back to the leader, because a follower may
 * serve although it lags.
 *
 * <p>One thread reads entries, and another may take a backup.
 */
final class RemoteGroup {
  private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(10);

  private static final long MIN_TIMEOUT_SECONDS = 5;
  private static final long MAX_TIMEOUT_SECONDS = 600;

  /** A node ends a backup that stalls, and keepalive pings detect a node that has died. */
  private static final Duration BACKUP_TIMEOUT = Duration.ofDays(365);

  private final GrpcAdmin admin;
  private final GroupId group;
  private final Executor background;
  private final Function<List<String>, Survey> surveyor;

  /** The replicas of one bootstrap ID, in the order in which to try them. */
  private volatile List<Seen> members = List.of();

  private long surveyNanos = System.nanoTime();
  private @Nullable CompletableFuture<Survey> backgroundSurvey;

  /** Doubles after each failed call, so that a large reply eventually crosses a slow link. */
  private long timeoutSeconds = MIN_TIMEOUT_SECONDS;

  /**
   * Creates a client that has not contacted any node.
   *
   * @param surveyor surveys the group, given the addresses at which it was last seen
   */
  RemoteGroup(
      GrpcAdmin admin,
      GroupId group,
      Function<List<String>, Survey> surveyor,
      Executor background) {
    this.background = background;
    this.admin = admin;
    this.group = group;
    this.surveyor = surveyor;
  }

  /** Returns the node ID of the member that served the last successful read. */
  String member() {
    return members.get(0).host().getNode();
  }

  /**
   * Reads the entries from {@code next} on. The reply has none if the group is idle, or if it has
   * another bootstrap ID.
   *
   * @param next {@link Long#MAX_VALUE} to read only the applied index
   * @return null if the entry is compacted, and no member that answers has it
   * @throws IOException if no member serves; the message gives the reason for each
   */
  @Nullable Committed<AppliedEntries> read(@Nullable FoundingId bootstrapId, long next)
      throws IOException {
    List<String> problems = new ArrayList<>();
    boolean isCompacted = false;
    surveyInBackground();
    for (int round = 0; round < 2; round++) {
      problems.clear();
      if (round == 1) {
        surveyNow();
      }
      for (Seen member : members) {
        long first = member.group().getFounding().equals("" + bootstrapId) ? next : Long.MAX_VALUE;
        try {
          Committed<AppliedEntries> reply = request(member, first);
          boolean isEmpty = reply.reply().entries().isEmpty();
          if (isEmpty && first <= reply.index()) {
            isCompacted = true;
          } else if (isEmpty
              && first < Long.MAX_VALUE
              && (isCompacted || reply.index() < first - 1)) {
            problems.add(member.host().getNode() + " lags at entry " + reply.index());
          } else {
            members = Stream.concat(Stream.of(member), members.stream()).distinct().toList();
            return reply;
          }
        } catch (IOException e) {
          problems.add(member.host().getNode() + ": " + e.getMessage());
        }
      }
    }
    if (isCompacted) {
      return null;
    }
    throw new IOException(String.join("; ", problems));
  }

  /** An unreachable node delays a survey by seconds, which must not delay the entries. */
  private void surveyInBackground() {
    if (backgroundSurvey == null) {
      if (System.nanoTime() - surveyNanos > SURVEY_INTERVAL.toNanos()) {
        List<String> known = knownAddresses();
        backgroundSurvey = CompletableFuture.supplyAsync(() -> surveyor.apply(known), background);
      }
    } else if (backgroundSurvey.isDone()) {
      updateMembers(backgroundSurvey.join());
    }
  }

  private void surveyNow() throws IOException {
    Survey survey = surveyor.apply(knownAddresses());
    if (!updateMembers(survey)) {
      throw new IOException(
          String.join("; ", survey.answers().stream().map(RemoteGroup::describeAbsence).toList()));
    }
  }

  private List<String> knownAddresses() {
    return members.stream()
        .flatMap(seen -> seen.group().getMembersList().stream())
        .map(MemberView::getAddress)
        .toList();
  }

  /** Replaces the known members. Keeps them and returns false if the survey has found none. */
  private boolean updateMembers(Survey survey) {
    surveyNanos = System.nanoTime();
    backgroundSurvey = null;
    // An address may have passed to another cluster, which may have a group of the same name.
    String cluster = members.isEmpty() ? null : members.get(0).host().getCluster();
    List<Seen> found =
        survey.groups().getOrDefault(group.value(), List.of()).stream()
            .filter(seen -> cluster == null || seen.host().getCluster().equals(cluster))
            .filter(seen -> !seen.group().getFounding().isEmpty())
            .toList();
    if (found.isEmpty()) {
      return false;
    }
    String bootstrapId = found.get(0).group().getFounding();
    members =
        found.stream().filter(seen -> seen.group().getFounding().equals(bootstrapId)).toList();
    return true;
  }

  private static String describeAbsence(Survey.Answer answer) {
    HostView host = answer.host();
    return answer.address()
        + ": "
        + (host == null
            ? answer.failure()
            : "this node of cluster " + host.getCluster() + " does not run the archived group");
  }

  private Committed<AppliedEntries> request(Seen member, long first) throws IOException {
    ReadAppliedRequest.Builder read =
        ReadAppliedRequest.newBuilder()
            .setBootstrapId(member.group().getFounding())
            .setFirstIndex(first);
    Duration timeout = Duration.ofSeconds(timeoutSeconds);
    timeoutSeconds = Math.min(MAX_TIMEOUT_SECONDS, 2 * timeoutSeconds);
    AdminOutcome outcome =
        ask(member, AdminRequest.newBuilder().setReadApplied(read), timeout, none -> {});
    AppliedEntriesView view = outcome.getAppliedEntries();
    byte[] frames = view.getFrames().toByteArray();
    try {
      EntryBatch entries = EntryBatch.decode(frames, 0, frames.length);
      boolean isBehind = !entries.isEmpty() && entries.lastIndex() < outcome.getIndex();
      timeoutSeconds = isBehind ? timeout.toSeconds() : MIN_TIMEOUT_SECONDS;
      return new Committed<>(
          FoundingId.parse(view.getBootstrapId()),
          outcome.getIndex(),
          new AppliedEntries(entries, view.getClockMillis(), view.getReplicatedNanos()));
    } catch (CorruptFrameException | IllegalArgumentException e) {
      throw new IOException("its reply is corrupt: " + e.getMessage(), e);
    }
  }

  /** Takes a backup on the member that serves the entries, so that the two overlap. */
  void backup(GrpcAdmin.Receiver parts) throws IOException {
    ask(members.get(0), AdminRequest.newBuilder().setBackup(true), BACKUP_TIMEOUT, parts);
  }

  private AdminOutcome ask(
      Seen member, AdminRequest.Builder request, Duration timeout, GrpcAdmin.Receiver parts)
      throws IOException {
    request.setGroup(group.value());
    AdminOutcome outcome =
        admin.ask(member.address(), request.build(), timeout, parts).getOutcome();
    if (outcome.getKind() == AdminOutcome.Kind.DONE) {
      return outcome;
    }
    throw new IOException(
        outcome.getMessage().startsWith("unknown admin request")
            ? "the archiver needs a server release newer than fd01f100: upgrade this node"
            : outcome.getMessage());
  }
}
