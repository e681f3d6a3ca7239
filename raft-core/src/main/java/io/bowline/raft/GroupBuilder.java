package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Problems;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.NodeSetup;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.SegmentedStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a group's node; {@link #bootstrap} or {@link #resume} opens it.
 *
 * @param <C> a command
 * @param <R> a reply
 */
public final class GroupBuilder<C, R> {
  private final RaftHost host;
  private final GroupId group;
  private final StateMachine<C, R> stateMachine;
  private @Nullable Codec<C> commands;
  private @Nullable Codec<R> replies;
  private @Nullable Path directory;
  private @Nullable StorageProvider storage;
  private RaftConfig config = RaftConfig.defaults();
  private StorageOptions storageOptions = StorageOptions.defaults();
  private RaftListener listener = new RaftListener() {};
  private SnapshotConfig snapshots = SnapshotConfig.defaults();
  private int applicationLevel = 1;

  GroupBuilder(RaftHost host, GroupId group, StateMachine<C, R> stateMachine) {
    this.host = host;
    this.group = group;
    this.stateMachine = stateMachine;
  }

  /**
   * Required.
   *
   * @param codec for commands and queries
   * @return this
   */
  public GroupBuilder<C, R> commands(Codec<C> codec) {
    commands = codec;
    return this;
  }

  /**
   * Required. Sessions keep replies as they are encoded, within bounds in bytes: a value must have
   * the same bytes on every replica, and in every version until the application level is raised.
   *
   * @param codec for replies
   * @return this
   */
  public GroupBuilder<C, R> replies(Codec<R> codec) {
    replies = codec;
    return this;
  }

  /**
   * Where the log is kept: a directory of this group's own. This or {@link #storage} is required.
   *
   * @param path made by bootstrap if it is not there
   * @return this
   */
  public GroupBuilder<C, R> directory(Path path) {
    directory = path;
    return this;
  }

  /**
   * Another place for the log than a directory.
   *
   * @param place not open yet
   * @return this
   */
  public GroupBuilder<C, R> storage(StorageProvider place) {
    storage = place;
    return this;
  }

  /**
   * Default: {@link StorageOptions#defaults()}.
   *
   * @param options of the log in {@link #directory}
   * @return this
   */
  public GroupBuilder<C, R> storageOptions(StorageOptions options) {
    storageOptions = options;
    return this;
  }

  /**
   * Default: {@link RaftConfig#defaults()}.
   *
   * @param settings this node's own
   * @return this
   */
  public GroupBuilder<C, R> config(RaftConfig settings) {
    config = settings;
    return this;
  }

  /**
   * When snapshots are taken, if the state machine is {@link Snapshottable}. Default: {@link
   * SnapshotConfig#defaults()}.
   *
   * @param settings this node's own
   * @return this
   */
  public GroupBuilder<C, R> snapshots(SnapshotConfig settings) {
    snapshots = settings;
    return this;
  }

  /**
   * Default: 1. See docs/guide/state-machine.md.
   *
   * @param level the highest one that codecs and state machine know, with all below it
   * @return this
   */
  public GroupBuilder<C, R> applicationLevel(int level) {
    applicationLevel = level;
    return this;
  }

  /**
   * Default: nobody listens.
   *
   * @param hears what becomes of the node
   * @return this
   */
  public GroupBuilder<C, R> listener(RaftListener hears) {
    listener = hears;
    return this;
  }

  /**
   * Makes this member of a new group and opens it. Every initial member is bootstrapped once, with
   * the same list of voters; the group serves when all of them have written its founding record
   * (docs/design/identity.md), until then calls are refused with {@link
   * io.bowline.raft.model.Refusal.NotFounded}. A single member is founded at once.
   *
   * @param initial all initial members, this one among them
   * @return the node, running
   * @throws io.bowline.raft.model.ConfigException naming every problem at once
   * @throws RaftException if there is a member already ({@link RaftException#reason}), or it cannot
   *     be made
   */
  public RaftNode<C, R> bootstrap(Membership initial) throws RaftException {
    check(initial);
    host.nodes.requireOpen();
    StoragePrecheck found = find();
    found.requireEmptyToBootstrap();
    return open("bootstrap", found, bootstrapping(initial), initial, false);
  }

  /**
   * Opens a member that was bootstrapped or has joined before.
   *
   * @return the node, running
   * @throws io.bowline.raft.model.ConfigException naming every problem at once
   * @throws RaftException if there is none, it is locked, belongs to somebody else, or is damaged
   */
  public RaftNode<C, R> resume() throws RaftException {
    return resumeWith(null);
  }

  /**
   * As {@link #resume()}. A member that does not answer at its stored address is also tried where
   * the hints say. They change nothing, and the log says where they differ from the membership.
   *
   * @param hints ids and addresses, of any members
   * @return the node, running
   * @throws RaftException as {@link #resume()}
   */
  public RaftNode<C, R> resume(Membership hints) throws RaftException {
    return resumeWith(Objects.requireNonNull(hints, "hints"));
  }

  private RaftNode<C, R> resumeWith(@Nullable Membership hints) throws RaftException {
    check(hints == null ? List.of() : InitialMembersValidator.addressProblems(hints), null);
    host.nodes.requireOpen();
    StoragePrecheck found = find();
    found.requireOneToResume();
    return open("resume", found, resuming(), hints, false);
  }

  /**
   * Resumes what a bootstrap or a join has made here before, else bootstraps. For the first start
   * only: a node whose disk was lost comes back as a stranger, which its peers do not count, and
   * when all directories are lost a second group begins in silence. Where the data must be there,
   * use {@link #resume}. A single member first listens for two election timeouts whether its group
   * has moved elsewhere (identity 10).
   *
   * @param initial all initial members, this one among them; once the group is founded, hints as
   *     for {@link #resume(Membership)}
   * @return the node, running
   * @throws io.bowline.raft.model.ConfigException naming every problem at once
   * @throws RaftException as {@link #bootstrap} and {@link #resume}
   */
  public RaftNode<C, R> bootstrapOrResume(Membership initial) throws RaftException {
    check(initial);
    host.nodes.requireOpen();
    StoragePrecheck found = find();
    Opening opening = found.isEmpty() ? bootstrapping(initial) : resuming();
    return open("bootstrapOrResume", found, opening, initial, true);
  }

  /**
   * Makes this a node that joins a group which exists, and opens it. It serves nobody before the
   * leader has added it: {@link RaftAdmin#add}. A directory that this call has made, or that was
   * renewed, is resumed: a start script may always call it.
   *
   * @return the node, running
   * @throws io.bowline.raft.model.ConfigException naming every problem at once
   * @throws RaftException if {@link #bootstrap} has made the directory, or as {@link #resume}
   */
  public RaftNode<C, R> join() throws RaftException {
    check(List.of(), null);
    host.nodes.requireOpen();
    StoragePrecheck found = find();
    found.requireNoFounderToJoin();
    Membership self = Membership.of(Member.voter(host.node(), host.address()));
    Opening joining =
        place ->
            place.join(
                host.cluster(), group, host.node(), self, host.environment().random("incarnation"));
    return open("join", found, found.isEmpty() ? joining : resuming(), null, false);
  }

  private StoragePrecheck find() throws RaftException {
    return StoragePrecheck.at(place(world()), placeName(), group, host.node());
  }

  private String placeName() {
    return String.valueOf(directory == null ? storage : directory);
  }

  private Opening bootstrapping(Membership initial) {
    return place ->
        place.bootstrap(
            host.cluster(), group, host.node(), initial, host.environment().random("incarnation"));
  }

  private Opening resuming() {
    return place ->
        (place instanceof SegmentedStorage own ? own.withApplicationLevel(applicationLevel) : place)
            .resume(host.cluster(), group, host.node(), host.environment().random("epoch"));
  }

  private void check(Membership initial) {
    Objects.requireNonNull(initial, "initial=null: give the list of all initial members");
    check(InitialMembersValidator.problems(initial, host.node()), initial.settings());
  }

  private void check(List<String> ofList, @Nullable GroupSettings settings) {
    Problems problems = new Problems("group '" + group + "'");
    problems.given("group", group, "name the group");
    problems.given("stateMachine", stateMachine, "give what is to be replicated");
    problems.given("commands", commands, "give it the codec of commands");
    problems.within("applicationLevel", applicationLevel, 1, Integer.MAX_VALUE);
    problems.given("replies", replies, "give it the codec of replies");
    problems.unless(
        directory == null ^ storage == null,
        "directory=%s and storage=%s: set exactly one of them",
        directory,
        storage);
    problems.unless(
        config.maxBatchBytes() <= host.maxMessageBytes(),
        "maxBatchBytes=%d does not fit the host's maxMessageBytes=%d",
        config.maxBatchBytes(),
        host.maxMessageBytes());
    ofList.forEach(problem -> problems.unless(false, "%s", problem));
    if (settings != null) {
      settings.check(problems);
    }
    problems.unless(
        group == null || !host.groups.containsKey(group),
        "group=%s is open on this host already",
        group);
    problems.throwIfAny();
  }

  private GuardedEnvironment world() {
    return new GuardedEnvironment(host.environment(), group, host.node());
  }

  private StorageProvider place(GuardedEnvironment world) {
    return storage != null
        ? storage
        : new SegmentedStorage(
            host.environment().disk(),
            Objects.requireNonNull(directory),
            storageOptions,
            world.executor(NodeEnvironment.Stage.BACKGROUND));
  }

  /** Bootstraps or resumes a storage. */
  private interface Opening {
    RaftStorage open(StorageProvider place) throws StorageException;
  }

  /**
   * Opens what the opening gives.
   *
   * @param given the list that the embedder named; null if it named none
   */
  private RaftNode<C, R> open(
      String call,
      StoragePrecheck found,
      Opening opening,
      @Nullable Membership given,
      boolean listensFirst)
      throws RaftException {
    GuardedEnvironment world = world();
    if (found.isEmpty()) {
      host.commons.requestGuard.recordChange(group);
    }
    RaftStorage opened;
    try {
      opened = opening.open(place(world));
    } catch (StorageException e) {
      throw RaftException.of(e);
    }
    RaftNode<C, R> node = null;
    try {
      found.say(call, opened.identity());
      RestorePrecheck.require(host.node(), group, stateMachine, opened);
      ConfiguredMembers list =
          given == null ? null : new ConfiguredMembers(group, host.node(), given);
      if (list != null && listensFirst) {
        list.requireSameWhileFounding(opened.identity());
      }
      node = wire(world, opened, given, listensFirst);
      String refusal = host.nodes.add(node);
      if (refusal != null) {
        node = null;
        throw new RaftException(refusal);
      }
      node.runtime().start();
      if (list != null) {
        list.sayDifferences(
            node.runtime().membership(),
            node.runtime().foundingId() != null,
            world.log(GroupBuilder.class));
      }
      return node;
    } catch (RuntimeException | Error e) { // nothing that was opened is left behind
      if (node != null) {
        var unused = node.end(Duration.ZERO);
      }
      throw e;
    } finally {
      if (node == null) {
        opened.close();
      }
    }
  }

  private RaftNode<C, R> wire(
      GuardedEnvironment world,
      RaftStorage opened,
      @Nullable Membership given,
      boolean listensFirst)
      throws RaftException {
    StateMachineAdapter<C, R> adapter =
        new StateMachineAdapter<>(
            stateMachine, Objects.requireNonNull(commands), Objects.requireNonNull(replies));
    ListenerAdapter events = new ListenerAdapter(listener, world);
    NodeSetup setup =
        new NodeSetup(
            group,
            RaftConfigConverter.ofCore(
                config, opened.identity(), host.commons.restAfterNanos(config, storage)),
            RaftConfigConverter.ofRuntime(config, snapshots),
            opened,
            host.transport(),
            world,
            adapter,
            events,
            host.metricsOf(group, world.foreign()),
            host.tracer(),
            given,
            listensFirst,
            applicationLevel,
            host.commons.sharing(config, storage));

    try {
      return new RaftNode<>(host, group, config, new NodeRuntime(setup), adapter, placeName());
    } catch (StorageException e) {
      throw RaftException.of(e);
    }
  }
}
