package io.bowline.raft.bootstrap;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A breadth-first model checker that explores every reachable bootstrap state, using the real
 * {@link BootstrapProtocol} for all decisions.
 *
 * <p>For each ordered pair of members, the network is modelled as the set of possible replies to
 * the latest hello: every state that the peer has had since. In one step, a member receives any
 * combination of these replies. A combination without effect changes nothing, because the replies
 * may arrive again. This covers all reorderings, delays and losses.
 *
 * <p>A connection to a wiped replica appears alive until it is reopened. Until then it may deliver
 * replies from the dead process, but none from the new one.
 */
final class FoundingExploration {
  /** The protocol rules to disable, to show that they are needed. */
  enum Without {
    NOTHING,
    /** Completes as soon as a record is written, without waiting for the other members. */
    BARRIER,
    /** Accepts replies to old hellos. */
    NEWEST_ANSWERS,
    /** Disables both rules above, and lets every member create records. */
    ALL_THREE,
    /** Like {@link #ALL_THREE}, but still waits until all members have written the record. */
    ALL_BUT_BARRIER;

    boolean barrier() {
      return this == BARRIER || this == ALL_THREE;
    }

    boolean newestAnswers() {
      return this == NEWEST_ANSWERS || everybodyMakes();
    }

    boolean everybodyMakes() {
      return this == ALL_THREE || this == ALL_BUT_BARRIER;
    }
  }

  /** A state's predecessor and the step that led from it. */
  private record Reached(int before, String step) {}

  /**
   * A member's reaction to a set of replies: the state to write (-1 for none), and whether it is
   * excluded.
   */
  private record Decision(int next, boolean staysOut) {}

  private static final Decision NONE = new Decision(-1, false);

  final int size;
  final int wipes;
  final int restarts;
  private final Without without;
  private final boolean stopsAtLoss;

  private final List<FoundingWorld> worlds = new ArrayList<>();
  private final List<Reached> reached = new ArrayList<>();
  private final Map<String, Integer> known = new HashMap<>();
  private final Map<String, Decision> decisions = new HashMap<>();
  private final Sayings sayings = new Sayings();

  /** The number of distinct states explored. */
  int states;

  /** The number of terminal states, in which all members are connected and none can act. */
  int ends;

  /** The steps that lead to the first violation, or an empty list. */
  List<String> violation = List.of();

  FoundingExploration(int size, int wipes, int restarts, Without without, boolean stopsAtLoss) {
    this.size = size;
    this.wipes = wipes;
    this.restarts = restarts;
    this.without = without;
    this.stopsAtLoss = stopsAtLoss;
  }

  /** Explores all states, stopping at the first violation. */
  void run() {
    add(new FoundingWorld(size), -1, "");
    for (int i = 0; i < worlds.size() && violation.isEmpty(); i++) {
      FoundingWorld world = worlds.get(i);
      worlds.set(i, null); // keep only its key and predecessor, to save memory
      expand(i, world);
      states++;
    }
  }

  private void expand(int at, FoundingWorld world) {
    boolean isQuiet = world.isQuiet();
    for (int a = 0; a < size; a++) {
      if (world.pending[a] >= 0) {
        FoundingWorld next = world.copy();
        next.becomeDurable(a, without.newestAnswers());
        changed(at, next, a, name(a, world) + " has persisted " + text(next.says[a]));
      } else if (!Sayings.isComplete(world.says[a])) {
        isQuiet &= !decide(at, world, a, 0, new int[size]);
        for (int b = 0; b < size; b++) {
          if (b != a && !world.isAlive[a][b]) {
            FoundingWorld next = world.copy();
            next.connect(a, b, without.newestAnswers());
            add(next, at, name(a, world) + " connects to " + name(b, world));
          }
        }
      }
      if (world.wipes < wipes) {
        FoundingWorld next = world.copy();
        next.wipe(a);
        add(next, at, name(a, world) + " is wiped");
      }
      if (world.restarts < restarts) {
        restart(at, world, a);
      }
    }
    if (isQuiet && violation.isEmpty()) {
      ends++;
      requireAnEnd(at, world);
    }
  }

  private void restart(int at, FoundingWorld world, int a) {
    FoundingWorld lost = world.copy();
    lost.restart(a);
    add(lost, at, name(a, world) + " restarts");
    if (world.pending[a] >= 0) {
      FoundingWorld kept = world.copy();
      kept.says[a] = kept.pending[a];
      kept.restart(a);
      changed(at, kept, a, name(a, world) + " restarts with " + text(kept.says[a]));
    }
  }

  /**
   * Tries every combination of replies and returns whether any has an effect. In {@code choice}, 0
   * means no reply; other values are the encoded state plus 1.
   */
  private boolean decide(int at, FoundingWorld world, int a, int b, int[] choice) {
    if (b == size) {
      return step(at, world, a, choice);
    }
    choice[b] = 0;
    boolean acts = decide(at, world, a, b + 1, choice);
    if (b != a) {
      for (int saying : world.answers[a][b]) {
        choice[b] = 1 + saying;
        acts |= decide(at, world, a, b + 1, choice);
      }
    }
    choice[b] = 0;
    return acts;
  }

  private boolean step(int at, FoundingWorld world, int a, int[] choice) {
    StringBuilder key = new StringBuilder().append((char) a).append((char) world.says[a]);
    key.append(world.staysOut[a] ? '+' : '-');
    for (int each : choice) {
      key.append((char) each);
    }
    Decision decision = decisions.computeIfAbsent(key.toString(), k -> ask(world, a, choice));
    boolean isNew = decision.staysOut && !world.staysOut[a];
    if (decision.next < 0 && !isNew) {
      return false;
    }
    FoundingWorld next = world.copy();
    next.staysOut[a] |= decision.staysOut;
    String what = name(a, world) + (isNew ? " is excluded" : "");
    if (decision.next >= 0) {
      next.pending[a] = decision.next;
      if (!without.newestAnswers()) {
        next.forget(a);
      }
      what += " writes " + text(decision.next);
    }
    add(next, at, what + heardFrom(choice));
    return true;
  }

  /** Feeds the chosen replies to a new protocol instance in the member's state. */
  private Decision ask(FoundingWorld world, int a, int[] choice) {
    Membership list = Lines.list(size);
    int says = world.says[a];
    DirectoryState state =
        Lines.state(a + 1, Sayings.directory(says), sayings.founding(says), list);
    BootstrapProtocol founder = founder(Lines.id(a + 1), state, list);
    List<BootstrapEffect> acts = new ArrayList<>(founder.start());
    Map<GroupLink, Long> numbers = new LinkedHashMap<>();
    for (int b = 0; b < size; b++) {
      if (b != a) {
        acts.addAll(founder.linkOpened(Lines.line(b + 1, "to")));
      }
    }
    if (world.staysOut[a]) {
      Founding foreign = Founding.complete(Lines.record(15, 15, 15));
      founder.heard(Lines.line(9, "from"), Lines.state(9, 1, foreign, list));
    }
    for (BootstrapEffect act : acts) {
      if (act instanceof BootstrapEffect.Greet greet) {
        numbers.put(greet.link(), greet.number());
      }
    }
    for (int b = 0; b < size; b++) {
      if (choice[b] != 0) {
        GroupLink link = Lines.line(b + 1, "to");
        int saying = choice[b] - 1;
        DirectoryState theirs =
            Lines.state(b + 1, Sayings.directory(saying), sayings.founding(saying), list);
        long number = without.newestAnswers() ? 0 : requireNonNull(numbers.get(link));
        acts.addAll(founder.answered(link, number, theirs));
      }
    }
    return decision(Sayings.directory(says), acts);
  }

  private Decision decision(int directory, List<BootstrapEffect> acts) {
    int next = -1;
    boolean staysOut = false;
    for (BootstrapEffect act : acts) {
      if (act instanceof BootstrapEffect.Write write) {
        next = sayings.of(directory, write.next());
      }
      staysOut |= act instanceof BootstrapEffect.StayOut;
    }
    return next < 0 && !staysOut ? NONE : new Decision(next, staysOut);
  }

  private BootstrapProtocol founder(NodeId self, DirectoryState state, Membership list) {
    if (without == Without.NOTHING) {
      return new BootstrapProtocol(self, state, list, false, 0, 1);
    }
    return new BootstrapProtocol(self, state, list, false, 0, 1) {
      @Override
      boolean allHaveWritten(Membership record) {
        return without.barrier() || super.allHaveWritten(record);
      }

      @Override
      boolean counts(PeerBootstrapState peer, GroupLink link, long number) {
        return without.newestAnswers() || super.counts(peer, link, number);
      }

      @Override
      @Nullable Membership proposed(NodeId first) {
        Membership made = without.everybodyMakes() ? made() : null;
        return made != null ? made : super.proposed(first);
      }
    };
  }

  /** Adds a state in which a member's durable record has changed, and checks it for safety. */
  private void changed(int before, FoundingWorld next, int a, String step) {
    int at = add(next, before, step);
    if (at < 0 || !Sayings.isComplete(next.says[a])) {
      return;
    }
    for (int b = 0; b < size; b++) {
      boolean isApart = Sayings.isComplete(next.says[b]) && next.says[b] >> 8 != next.says[a] >> 8;
      if (isApart && !stopsAtLoss) {
        violate(at, name(a, next) + " and " + name(b, next) + " completed with different records");
      }
    }
    if (next.noteService(sayings::directories) && stopsAtLoss) {
      violate(
          at,
          "a second group serves requests, although the first group's entries were not "
              + "all wiped");
    }
  }

  /**
   * Checks liveness: in a terminal state, each member is complete, excluded, or blocked by an
   * excluded one.
   */
  private void requireAnEnd(int at, FoundingWorld world) {
    boolean isFounded = false;
    boolean isHeldUp = false;
    for (int a = 0; a < size; a++) {
      isFounded |= Sayings.isComplete(world.says[a]);
      isHeldUp |= world.staysOut[a];
    }
    for (int a = 0; a < size; a++) {
      boolean mayWait = world.staysOut[a] || (isHeldUp && !isFounded);
      if (!Sayings.isComplete(world.says[a]) && !mayWait && !stopsAtLoss) {
        violate(at, name(a, world) + " waits forever");
      }
    }
  }

  private void violate(int at, String what) {
    List<String> steps = new ArrayList<>();
    for (int i = at; i > 0; i = reached.get(i).before) {
      steps.add(0, reached.get(i).step);
    }
    steps.add(what);
    violation = List.copyOf(steps);
  }

  /** Queues a state and returns its number, or -1 if it was seen before. */
  private int add(FoundingWorld world, int before, String step) {
    String name = world.name(sayings, stopsAtLoss);
    if (known.putIfAbsent(name, worlds.size()) != null) {
      return -1;
    }
    worlds.add(world);
    reached.add(new Reached(before, step));
    return worlds.size() - 1;
  }

  private static String name(int member, FoundingWorld world) {
    return "n" + (member + 1) + "'".repeat(Sayings.directory(world.says[member]));
  }

  private String text(int saying) {
    Founding founding = sayings.founding(saying);
    if (founding.record() == null) {
      return "nothing";
    }
    StringBuilder names = new StringBuilder();
    int[] directories = sayings.directories(saying);
    for (int i = 0; i < directories.length; i++) {
      names.append(i == 0 ? "" : " ").append('n').append(i + 1).append("'".repeat(directories[i]));
    }
    return founding.state() + " (" + names + ")";
  }

  private String heardFrom(int[] choice) {
    StringBuilder heard = new StringBuilder();
    for (int b = 0; b < choice.length; b++) {
      if (choice[b] != 0) {
        int saying = choice[b] - 1;
        heard.append(heard.isEmpty() ? ", after replies from " : " and ");
        heard.append('n').append(b + 1).append("'".repeat(Sayings.directory(saying)));
        heard.append(' ').append(text(saying));
      }
    }
    return heard.toString();
  }
}
