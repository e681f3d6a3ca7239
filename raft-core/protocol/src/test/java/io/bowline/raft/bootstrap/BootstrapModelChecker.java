package io.bowline.raft.bootstrap;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A breadth-first model checker that explores every reachable bootstrap state, using the real
/// [BootstrapProtocol] for all decisions.
///
/// For each ordered pair of members, the network is modelled as the set of possible replies to the
/// latest hello: every state that the peer has had since. In one step, a member receives any
/// combination of these replies. A combination without effect changes nothing, because the replies
/// may arrive again. This covers all reorderings, delays and losses.
///
/// A connection to a wiped replica appears alive until it is reopened. Until then it may deliver
/// replies from the dead process, but none from the new one.
///
/// [#underAutopilot] gives each process one of several lists, as `NodeSetup.initialMembers` does.
/// An operator may then permit a bootstrap on any member, at any time.
final class BootstrapModelChecker {
  /// The protocol rules to disable, to show that they are needed.
  enum Without {
    NOTHING,
    /// A member completes bootstrap as soon as it has stored the initial membership, without
    /// waiting for the others to store it.
    BARRIER,
    /// A member accepts replies to any of its handshake requests, not only to the latest one.
    NEWEST_ANSWERS,
    /// A member that has stored a record still restarts with the latest list of hosts.
    KEEPING_THE_LIST,
    /// A member creates a record although no operator has permitted it.
    PERMISSION,
    /// Disables three rules: members do not wait for each other before completing, they accept
    /// outdated handshake replies, and any member may propose the initial membership.
    ALL_THREE,
    /// Like [#ALL_THREE], except that a member still completes only after all members have stored
    /// the initial membership.
    ALL_BUT_BARRIER;

    boolean barrier() {
      return this == BARRIER || this == ALL_THREE;
    }

    boolean newestAnswers() {
      return this == NEWEST_ANSWERS || everyMemberCreatesRecords();
    }

    boolean everyMemberCreatesRecords() {
      return this == ALL_THREE || this == ALL_BUT_BARRIER;
    }
  }

  /// A state's predecessor and the step that led from it.
  private record Transition(int before, String step) {}

  /// A member's reaction to a set of handshake replies: the encoded bootstrap state that it writes
  /// next (-1 for none), and whether it finds that the group was formed without it.
  private record Decision(int next, boolean isExcluded) {}

  private static final Decision NONE = new Decision(-1, false);

  final int size;
  final int wipes;
  final int restarts;
  private final Without without;
  private final boolean checksDataLoss;

  private final List<BootstrapModelState> worlds = new ArrayList<>();
  private final List<Transition> reached = new ArrayList<>();
  private final Map<String, Integer> known = new HashMap<>();
  private final Map<String, Decision> decisions = new HashMap<>();
  private final BootstrapStateEncoder encoder;
  private List<Membership> lists;
  private boolean isAutopilot;

  /// The number of distinct states explored.
  int states;

  /// The number of terminal states, in which all members are connected and none can act.
  int terminalStates;

  /// The steps that lead to the first violation, or an empty list.
  List<String> violation = List.of();

  BootstrapModelChecker(
      int size, int wipes, int restarts, Without without, boolean checksDataLoss) {
    this.size = size;
    this.wipes = wipes;
    this.restarts = restarts;
    this.without = without;
    this.checksDataLoss = checksDataLoss;
    this.encoder = new BootstrapStateEncoder(size);
    this.lists = List.of(BootstrapFixtures.list(size));
  }

  /// Sets up to four lists of hosts, such as `"123"` and `"12"`.
  BootstrapModelChecker underAutopilot(String... hosts) {
    isAutopilot = true;
    lists = new ArrayList<>();
    for (String digits : hosts) {
      List<Member> all = BootstrapFixtures.list(size).members();
      lists.add(
          Membership.of(digits.chars().mapToObj(c -> all.get(c - '1')).toArray(Member[]::new)));
    }
    return this;
  }

  /// Explores all states, stopping at the first violation.
  void run() {
    List<BootstrapModelState> starts = List.of(new BootstrapModelState(size));
    for (int a = 0; a < size; a++) {
      int member = a;
      starts = starts.stream().flatMap(start -> withEachList(start, member).stream()).toList();
    }
    starts.forEach(start -> add(start, -1, ""));
    for (int i = 0; i < worlds.size() && violation.isEmpty(); i++) {
      BootstrapModelState world = worlds.get(i);
      worlds.set(i, null); // keep only its key and predecessor, to save memory
      expand(i, world);
      states++;
    }
  }

  private void expand(int at, BootstrapModelState world) {
    boolean isQuiet = world.isQuiet();
    for (int a = 0; a < size; a++) {
      if (world.pending[a] >= 0) {
        BootstrapModelState next = world.copy();
        next.becomeDurable(a, without.newestAnswers());
        addAndCheckSafety(at, next, a, name(a, world) + " has persisted " + text(next.durable[a]));
      } else if (!BootstrapStateEncoder.isComplete(world.durable[a])
          && isListed(a, world.durable[a])) {
        isQuiet &= !decide(at, world, a, 0, new int[size]);
        for (int b = 0; b < size; b++) {
          if (b != a && !world.isAlive[a][b]) {
            BootstrapModelState next = world.copy();
            next.connect(a, b, without.newestAnswers());
            add(next, at, name(a, world) + " connects to " + name(b, world));
          }
        }
      }
      if (world.wipes < wipes) {
        BootstrapModelState next = world.copy();
        next.wipe(a);
        for (BootstrapModelState listed : withEachList(next, a)) {
          add(listed, at, name(a, world) + " is wiped");
        }
      }
      if (world.restarts < restarts) {
        restart(at, world, a);
      }
    }
    if (isQuiet && violation.isEmpty() && lists.size() == 1) { // differing lists may block
      terminalStates++;
      checkLiveness(at, world);
    }
  }

  private void restart(int at, BootstrapModelState world, int a) {
    BootstrapModelState lost = world.copy();
    lost.restart(a);
    for (BootstrapModelState listed : withEachList(lost, a)) {
      add(listed, at, name(a, world) + " restarts");
    }
    if (world.pending[a] >= 0) {
      BootstrapModelState kept = world.copy();
      kept.durable[a] = kept.pending[a];
      kept.restart(a);
      for (BootstrapModelState listed : withEachList(kept, a)) {
        addAndCheckSafety(
            at, listed, a, name(a, world) + " restarts with " + text(kept.durable[a]));
      }
    }
  }

  /// Returns one state for each list that a starting member may use.
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private List<BootstrapModelState> withEachList(BootstrapModelState world, int a) {
    if (!BootstrapStateEncoder.isFresh(world.durable[a]) && without != Without.KEEPING_THE_LIST) {
      return List.of(world);
    }
    List<BootstrapModelState> all = new ArrayList<>();
    for (int list = 0; list < lists.size(); list++) {
      BootstrapModelState next = world.copy();
      next.durable[a] = BootstrapStateEncoder.withList(world.durable[a], list);
      all.add(next);
    }
    return all;
  }

  private Membership listOf(int encodedState) {
    return lists.get(BootstrapStateEncoder.list(encodedState));
  }

  private boolean isListed(int member, int encodedState) {
    return listOf(encodedState).member(BootstrapFixtures.id(member + 1)) != null;
  }

  private ReplicaState stateOf(int member, int encodedState) {
    boolean joins = BootstrapStateEncoder.isFresh(encodedState) && !isListed(member, encodedState);
    return BootstrapFixtures.state(
        member + 1,
        BootstrapStateEncoder.incarnation(encodedState),
        joins ? Founding.JOINING : encoder.decode(encodedState),
        listOf(encodedState));
  }

  /// Tries every combination of handshake replies that member `a` could receive, and returns
  /// whether any makes it act. `choice` has one element per peer: 0 for no reply, otherwise the
  /// peer's encoded state plus 1.
  private boolean decide(int at, BootstrapModelState world, int a, int b, int[] choice) {
    if (b == size) {
      return step(at, world, a, choice);
    }
    choice[b] = 0;
    boolean acts = decide(at, world, a, b + 1, choice);
    if (b != a) {
      for (int encodedState : world.answers[a][b]) {
        choice[b] = 1 + encodedState;
        acts |= decide(at, world, a, b + 1, choice);
      }
    }
    choice[b] = 0;
    return acts;
  }

  private boolean step(int at, BootstrapModelState world, int a, int[] choice) {
    StringBuilder key = new StringBuilder().append((char) a).append((char) world.durable[a]);
    key.append(world.isExcluded[a] ? '+' : '-');
    for (int each : choice) {
      key.append((char) each);
    }
    Decision decision =
        decisions.computeIfAbsent(key.toString(), _ -> runProtocol(at, world, a, choice));
    boolean isNew = decision.isExcluded && !world.isExcluded[a];
    if (decision.next < 0 && !isNew) {
      return false;
    }
    BootstrapModelState next = world.copy();
    next.isExcluded[a] |= decision.isExcluded;
    String what = name(a, world) + (isNew ? " is excluded" : "");
    if (decision.next >= 0) {
      next.pending[a] = decision.next;
      if (!without.newestAnswers()) {
        next.discardReplies(a);
      }
      what += " writes " + text(decision.next);
    }
    add(next, at, what + describeReplies(choice));
    return true;
  }

  /// Creates a real protocol instance with the stored state of member `a`, feeds it the handshake
  /// replies in `choice`, and returns its reaction.
  private Decision runProtocol(int at, BootstrapModelState world, int a, int[] choice) {
    int durableState = world.durable[a];
    Membership list = listOf(durableState);
    BootstrapProtocol protocol =
        newProtocol(BootstrapFixtures.id(a + 1), stateOf(a, durableState), list);
    if (isAutopilot && without != Without.PERMISSION) {
      protocol.onPermissionEnded();
    }
    List<BootstrapEffect> acts = new ArrayList<>(protocol.start());
    Map<GroupLink, Long> numbers = new LinkedHashMap<>();
    for (int b = 0; b < size; b++) {
      if (b != a) {
        acts.addAll(protocol.linkOpened(BootstrapFixtures.link(b + 1, "to")));
      }
    }
    if (world.isExcluded[a]) {
      Founding foreign = Founding.complete(BootstrapFixtures.record(15, 15, 15));
      protocol.onHello(
          BootstrapFixtures.link(9, "from"), BootstrapFixtures.state(9, 1, foreign, list));
    }
    for (BootstrapEffect act : acts) {
      if (act instanceof BootstrapEffect.SendHello greet) {
        numbers.put(greet.link(), greet.number());
      }
    }
    for (int b = 0; b < size; b++) {
      if (choice[b] != 0) {
        GroupLink link = BootstrapFixtures.link(b + 1, "to");
        ReplicaState theirs = stateOf(b, choice[b] - 1);
        long number = without.newestAnswers() ? 0 : requireNonNull(numbers.get(link));
        acts.addAll(protocol.onHelloReply(link, number, theirs));
      }
    }
    if (isAutopilot) {
      // A step without the permission is also a step with it, so only the latter is explored.
      int next = decision(durableState, acts).next;
      if (next >= 0 && Arrays.stream(choice).noneMatch(reply -> holdsRecord(reply - 1, next))) {
        reportViolation(at, name(a, world) + " creates " + text(next) + " without a permission");
      }
      acts.addAll(protocol.onPermissionGranted());
    }
    return decision(durableState, acts);
  }

  private static boolean holdsRecord(int encodedState, int other) {
    return encodedState >= 0
        && !BootstrapStateEncoder.isFresh(encodedState)
        && encodedState >> 8 == other >> 8;
  }

  private Decision decision(int durableState, List<BootstrapEffect> acts) {
    int next = -1;
    boolean isExcluded = false;
    for (BootstrapEffect act : acts) {
      if (act instanceof BootstrapEffect.Write write) {
        next = encoder.encode(BootstrapStateEncoder.incarnation(durableState), write.next());
        next = BootstrapStateEncoder.withList(next, BootstrapStateEncoder.list(durableState));
      }
      isExcluded |= act instanceof BootstrapEffect.Excluded;
    }
    return next < 0 && !isExcluded ? NONE : new Decision(next, isExcluded);
  }

  private BootstrapProtocol newProtocol(NodeId self, ReplicaState state, Membership list) {
    if (without == Without.NOTHING) {
      return new BootstrapProtocol(self, state, list);
    }
    return new BootstrapProtocol(self, state, list) {
      @Override
      boolean allHaveWritten(Membership record) {
        return without.barrier() || super.allHaveWritten(record);
      }

      @Override
      boolean isLatestReply(PeerBootstrapState peer, GroupLink link, long number) {
        return without.newestAnswers() || super.isLatestReply(peer, link, number);
      }

      @Override
      @Nullable Membership proposedRecord(NodeId first) {
        Membership made = without.everyMemberCreatesRecords() ? createRecord() : null;
        return made != null ? made : super.proposedRecord(first);
      }
    };
  }

  /// Queues a model state in which a member's stored bootstrap state has changed, and checks that
  /// no second group has formed.
  private void addAndCheckSafety(int before, BootstrapModelState next, int a, String step) {
    int at = add(next, before, step);
    if (at < 0 || !BootstrapStateEncoder.isComplete(next.durable[a])) {
      return;
    }
    for (int b = 0; b < size; b++) {
      boolean recordsDiffer =
          BootstrapStateEncoder.isComplete(next.durable[b])
              && next.durable[b] >> 8 != next.durable[a] >> 8;
      if (recordsDiffer && !checksDataLoss) {
        reportViolation(
            at, name(a, next) + " and " + name(b, next) + " completed with different records");
      }
    }
    if (next.detectSecondServingGroup(encoder::incarnations) && checksDataLoss) {
      reportViolation(
          at,
          "a second group serves requests, although the first group's entries were not "
              + "all wiped");
    }
  }

  /// Checks that bootstrap is not stuck without cause when no step remains. Each member must have
  /// completed it, have been left out of the group, or be waiting for a member that was left out.
  private void checkLiveness(int at, BootstrapModelState world) {
    boolean anyComplete = false;
    boolean anyExcluded = false;
    for (int a = 0; a < size; a++) {
      anyComplete |= BootstrapStateEncoder.isComplete(world.durable[a]);
      anyExcluded |= world.isExcluded[a];
    }
    for (int a = 0; a < size; a++) {
      boolean mayWait = world.isExcluded[a] || (anyExcluded && !anyComplete);
      if (!BootstrapStateEncoder.isComplete(world.durable[a]) && !mayWait && !checksDataLoss) {
        reportViolation(at, name(a, world) + " waits forever");
      }
    }
  }

  private void reportViolation(int at, String what) {
    List<String> steps = new ArrayList<>();
    for (int i = at; reached.get(i).before >= 0; i = reached.get(i).before) {
      steps.add(0, reached.get(i).step);
    }
    steps.add(what);
    violation = List.copyOf(steps);
  }

  /// Queues a state and returns its number, or -1 if it was seen before.
  private int add(BootstrapModelState world, int before, String step) {
    String name = world.canonicalKey(encoder, checksDataLoss, lists.size() == 1);
    if (known.putIfAbsent(name, worlds.size()) != null) {
      return -1;
    }
    worlds.add(world);
    reached.add(new Transition(before, step));
    return worlds.size() - 1;
  }

  private static String name(int member, BootstrapModelState world) {
    return "n"
        + (member + 1)
        + "'".repeat(BootstrapStateEncoder.incarnation(world.durable[member]));
  }

  private String text(int encodedState) {
    Founding founding = encoder.decode(encodedState);
    if (founding.record() == null) {
      return "nothing";
    }
    StringBuilder names = new StringBuilder();
    int[] directories = encoder.incarnations(encodedState);
    for (int i = 0; i < directories.length; i++) {
      if (directories[i] >= 0) {
        names.append(names.isEmpty() ? "n" : " n").append(i + 1).append("'".repeat(directories[i]));
      }
    }
    return founding.state() + " (" + names + ")";
  }

  private String describeReplies(int[] choice) {
    StringBuilder heard = new StringBuilder();
    for (int b = 0; b < choice.length; b++) {
      if (choice[b] != 0) {
        int encodedState = choice[b] - 1;
        heard.append(heard.isEmpty() ? ", after replies from " : " and ");
        heard
            .append('n')
            .append(b + 1)
            .append("'".repeat(BootstrapStateEncoder.incarnation(encodedState)));
        heard.append(' ').append(text(encodedState));
      }
    }
    return heard.toString();
  }
}
