package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.ReplicaDirectory;
import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.autopilot.HostList;
import io.bowline.raft.host.call.CommandValidator;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.config.ConfiguredMembers;
import io.bowline.raft.host.config.InitialMembersValidator;
import io.bowline.raft.host.config.RestorePrecheck;
import io.bowline.raft.host.config.StoragePrecheck;
import io.bowline.raft.host.rebuild.DirectoryRebuilder;
import io.bowline.raft.host.rebuild.GroupDirectoryLayout;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.Submitter;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.NodeSetup;
import io.bowline.raft.runtime.NodeSetup.BootstrapMode;
import io.bowline.raft.runtime.apply.ReplicatedState;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HealingGate;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.directory.SegmentedStorage;
import io.bowline.raft.storage.shared.SharedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Configures and opens this host's replica of one group. Finish with {@link #open} under autopilot,
 * and otherwise with {@link #bootstrap}, {@link #resume}, {@link #bootstrapOrResume} or {@link
 * #join}. They block while they open the storage.
 *
 * <p>Not thread-safe.
 *
 * @param <C> the command and query type
 * @param <R> the reply type
 */
public final class GroupBuilder<C, R> {
  static {
    EnvironmentInjector.registerDecoratorSetter(
        (builder, decorator) -> ((GroupBuilder<?, ?>) builder).storageDecorator = decorator);
  }

  private final RaftHost host;
  private final GroupId group;
  private final @Nullable StateMachineFactory<C, R> factory;

  /** With a {@link #factory}, null until the group is being opened. */
  private @Nullable StateMachine<C, R> stateMachine;

  /** Whether the host has taken the node, which then closes the factory's state machine. */
  private boolean nodeRegistered;

  /** The index that a snapshot must reach if the factory's database could not open, or 0. */
  private long healingIndex;

  private @Nullable Codec<C> commands;
  private @Nullable Codec<R> replies;

  /** The argument of {@link #directory(Path)}. */
  private @Nullable Path home;

  /** The directory of the log, derived from {@link #home} during validation. */
  private @Nullable Path directory;

  private @Nullable StorageProvider storage;
  private UnaryOperator<RaftStorage> storageDecorator = UnaryOperator.identity();
  private RaftConfig config = RaftConfig.defaults();
  private StorageOptions storageOptions = StorageOptions.defaults();
  private RaftListener listener = new RaftListener() {};
  private SnapshotConfig snapshots = SnapshotConfig.defaults();
  private int applicationLevel = 1;
  private int oldestApplicationLevel = 1;
  private final NavigableMap<Integer, Codec<?>> legacyCommands = new TreeMap<>();
  private @Nullable BiPredicate<Submitter, ? super C> admission;
  private boolean quietStart;
  private boolean isPlaced;
  private final List<LeaderTask<C, R>> leaderTasks = new ArrayList<>();

  /** The tick of a {@link TimedStateMachine}, collected during validation. */
  private @Nullable C tick;

  /** Collected during validation, so that an invalid list is refused before any file is created. */
  private @Nullable QueryHandlerRegistry typedQueries;

  GroupBuilder(
      RaftHost host,
      GroupId group,
      @Nullable StateMachine<C, R> stateMachine,
      @Nullable StateMachineFactory<C, R> factory) {
    this.factory = factory;
    this.host = host;
    this.group = group;
    this.stateMachine = stateMachine;
  }

  /**
   * Sets the codec for plain commands and queries. Required unless the commands are typed.
   *
   * @param codec the codec
   * @return this builder
   */
  public GroupBuilder<C, R> commands(Codec<C> codec) {
    commands = codec;
    return this;
  }

  /**
   * Sets the codec for replies. Required unless the commands are typed.
   *
   * <p>Every replica caches encoded replies in order to answer client retries. The cache is limited
   * by size, so replicas that encoded a reply differently could evict different sessions and
   * diverge. A reply must therefore encode to the same bytes on every replica. A new version of the
   * application may change the encoding only after the group's application level has been raised.
   *
   * @param codec the codec
   * @return this builder
   */
  public GroupBuilder<C, R> replies(Codec<R> codec) {
    replies = codec == null ? null : Codec.withStorageFallback(codec);
    return this;
  }

  /**
   * Sets the directory for this replica's log and snapshots. Set either this or {@link #storage}.
   *
   * <p>A {@link StateMachineFactory} always needs a directory. Its files go in the subdirectory
   * {@code database}. The log goes in {@code raft}, unless {@link #storage} is set too.
   *
   * @param path a directory that no other replica uses; bootstrap creates it if necessary
   * @return this builder
   */
  public GroupBuilder<C, R> directory(Path path) {
    home = path;
    return this;
  }

  /**
   * Sets a storage provider to use instead of {@link #directory}.
   *
   * @param provider a provider whose storage is not open yet
   * @return this builder
   */
  public GroupBuilder<C, R> storage(StorageProvider provider) {
    storage = provider;
    return this;
  }

  /**
   * Sets the options of the log in {@link #directory}.
   *
   * @param options the options; by default {@link StorageOptions#defaults()}
   * @return this builder
   */
  public GroupBuilder<C, R> storageOptions(StorageOptions options) {
    storageOptions = options;
    return this;
  }

  /**
   * Sets this node's timeouts and limits.
   *
   * @param settings the configuration; by default {@link RaftConfig#defaults()}
   * @return this builder
   */
  public GroupBuilder<C, R> config(RaftConfig settings) {
    config = settings;
    return this;
  }

  /**
   * Sets when and how fast this node takes snapshots, if the state machine is {@link
   * Snapshottable}.
   *
   * @param settings the configuration; by default {@link SnapshotConfig#defaults()}
   * @return this builder
   */
  public GroupBuilder<C, R> snapshots(SnapshotConfig settings) {
    snapshots = settings;
    return this;
  }

  /**
   * Declares the highest application level (version of commands and behavior) that the codecs and
   * state machine support. They must also support every lower level, down to {@link
   * #oldestApplicationLevel}. See docs/guide/releases.md.
   *
   * @param level at least 1; by default 1. It is raised to the highest level of a typed command
   * @return this builder
   */
  public GroupBuilder<C, R> applicationLevel(int level) {
    applicationLevel = level;
    return this;
  }

  /**
   * Declares the lowest application level at which the state machine can still apply commands. Set
   * it in the release that deletes the guards and handlers of lower levels, and deploy that release
   * only after the group has been raised to this level.
   *
   * <p>The node then never applies a command of a lower level. A voter does not open if its stored
   * state is older, and halts if it meets such a command. A new replica of a {@link Snapshottable}
   * starts from a fresh snapshot, and waits for as long as the leader cannot provide one.
   *
   * @param level from 1 to {@link #applicationLevel}; by default 1
   * @return this builder
   */
  public GroupBuilder<C, R> oldestApplicationLevel(int level) {
    oldestApplicationLevel = level;
    return this;
  }

  /**
   * Supplies the command codec of an older application level. While the group is at that level,
   * this node refuses each command that the codec cannot decode as {@link
   * io.bowline.raft.model.Refusal.Invalid}, because the command would halt the members that are not
   * upgraded yet. Call it once for each level that the group may still be at. With typed commands,
   * pass {@code Command.codec} of the older types, so that a changed request is refused too.
   *
   * @param level from 1 to one below {@link #applicationLevel}
   * @param codec must throw on every command that the older version could not apply. Only {@code
   *     decode} is called, on any thread, and its result is discarded
   * @return this builder
   */
  public GroupBuilder<C, R> legacyCommands(int level, Codec<?> codec) {
    legacyCommands.put(level, Objects.requireNonNull(codec, "codec"));
    return this;
  }

  /**
   * Authorizes each command before this node proposes it. By default, every command is admitted.
   * Queries are not checked, and neither are committed commands, so the rule may differ between
   * nodes and over time.
   *
   * @param rule called on the caller's thread or a transport thread, so it must be thread-safe and
   *     must not block. If it returns false or throws, the command is refused as {@link
   *     io.bowline.raft.model.Refusal.Invalid}
   * @return this builder
   */
  public GroupBuilder<C, R> admit(BiPredicate<Submitter, ? super C> rule) {
    admission = Objects.requireNonNull(rule, "rule");
    return this;
  }

  /**
   * Sets the listener for this node's events. By default there is none.
   *
   * @param nodeListener the listener
   * @return this builder
   */
  public GroupBuilder<C, R> listener(RaftListener nodeListener) {
    listener = nodeListener;
    return this;
  }

  /**
   * Adds a task that runs whenever this node leads the group. Each call adds another task.
   *
   * @param task the task
   * @return this builder
   */
  public GroupBuilder<C, R> whileLeader(LeaderTask<C, R> task) {
    leaderTasks.add(Objects.requireNonNull(task, "task"));
    return this;
  }

  /**
   * Opens this host's replica under {@linkplain RaftHost.Builder#autopilot autopilot}. Call it on
   * every host, at every start. It resumes existing data. An empty replica waits until the group
   * adds it, or until {@link RaftAdmin#bootstrap} forms the group.
   *
   * @return the running node
   * @throws io.bowline.raft.model.ConfigException if the settings are invalid, or the host runs
   *     without autopilot; it lists every problem
   * @throws RaftException with {@link RaftException.Reason#NO_DIRECTORY} if the parent of {@link
   *     #directory} is missing, because the volume may not be mounted; also if the storage is
   *     locked or corrupt, or belongs to another node, group or cluster
   */
  public RaftNode<C, R> open() throws RaftException {
    Autopilot autopilot = host.services.autopilot();
    check(autopilot == null ? List.of("open() needs RaftHost.Builder.autopilot") : List.of(), null);
    HostList list = Objects.requireNonNull(autopilot).list();
    Membership listed = list.initialMembers(list.hosts().keySet());
    if (home != null) {
      host.requireParent(home);
    }
    return openOrRebuild(
        listed,
        () -> {
          StoragePrecheck found = inspectStorage();
          StorageOpener creating =
              listed.member(host.node()) == null ? joining() : bootstrapping(listed);
          StorageOpener opener = found.isEmpty() ? creating : resuming();
          return open("open", found, opener, listed, BootstrapMode.ON_REQUEST);
        });
  }

  /**
   * Creates and opens this host's replica of a new group.
   *
   * <p>Call it once on every initial member, with the same list of voters. The group serves
   * requests after all of them have stored the bootstrap record (docs/design/identity.md). Until
   * then, requests are refused with {@link io.bowline.raft.model.Refusal.NotFounded}. A
   * single-member group completes bootstrap immediately.
   *
   * @param initial all initial members, including this node
   * @return the running node
   * @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
   *     problem
   * @throws RaftException if the storage already holds a replica (see {@link RaftException#reason})
   *     or cannot be created
   */
  public RaftNode<C, R> bootstrap(Membership initial) throws RaftException {
    check(initial);
    try {
      host.nodes.requireOpen();
      StoragePrecheck found = inspectStorage();
      found.requireEmptyToBootstrap();
      return open("bootstrap", found, bootstrapping(initial), initial, BootstrapMode.AT_ONCE);
    } catch (HostException e) {
      throw RaftException.of(e);
    }
  }

  /**
   * Opens an existing replica that was created by a bootstrap or a join.
   *
   * @return the running node
   * @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
   *     problem
   * @throws RaftException if the storage is missing, locked or corrupt, or belongs to another node,
   *     group or cluster
   */
  public RaftNode<C, R> resume() throws RaftException {
    return resumeWith(null);
  }

  /**
   * Like {@link #resume()}, with fallback addresses for members that do not answer at their stored
   * address. The hints never change the membership; differences are logged as warnings.
   *
   * @param hints the IDs and addresses of some or all members
   * @return the running node
   * @throws RaftException in the same cases as {@link #resume()}
   */
  public RaftNode<C, R> resume(Membership hints) throws RaftException {
    return resumeWith(Objects.requireNonNull(hints, "hints"));
  }

  private RaftNode<C, R> resumeWith(@Nullable Membership hints) throws RaftException {
    check(hints == null ? List.of() : InitialMembersValidator.addressProblems(hints), null);
    return openOrRebuild(
        hints,
        () -> {
          StoragePrecheck found = inspectStorage();
          found.requireResumable();
          return open("resume", found, resuming(), hints, BootstrapMode.AT_ONCE);
        });
  }

  /**
   * Resumes the replica if the storage holds one, and otherwise bootstraps it.
   *
   * <p>Use this method for the first start only, and {@link #resume} whenever the data must exist.
   * This method cannot tell lost data from a first start. A node that lost its disk returns with a
   * new incarnation (storage ID), so the other members do not count it toward the quorum. If all
   * members lose their disks, they silently form a new, empty group.
   *
   * <p>If this node is the only initial member, it waits two election timeouts before it
   * bootstraps. The group may already exist and have added other nodes, and the wait gives them
   * time to contact this one (identity.md rule 10).
   *
   * @param initial all initial members, including this node; after bootstrap they serve only as
   *     fallback addresses, as in {@link #resume(Membership)}
   * @return the running node
   * @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
   *     problem
   * @throws RaftException in the same cases as {@link #bootstrap} and {@link #resume}
   */
  public RaftNode<C, R> bootstrapOrResume(Membership initial) throws RaftException {
    check(initial);
    return openOrRebuild(
        initial,
        () -> {
          StoragePrecheck found = inspectStorage();
          StorageOpener opener = found.isEmpty() ? bootstrapping(initial) : resuming();
          return open("bootstrapOrResume", found, opener, initial, BootstrapMode.AFTER_LISTENING);
        });
  }

  /**
   * Creates and opens an empty replica for an existing group. It serves no requests until the
   * leader adds it with {@link RaftAdmin#add}. A directory created by an earlier join or by the
   * {@code renew} command is resumed, so it is safe to call this method at every startup.
   *
   * @return the running node
   * @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
   *     problem
   * @throws RaftException if {@link #bootstrap} created the directory, or in the same cases as
   *     {@link #resume}
   */
  public RaftNode<C, R> join() throws RaftException {
    check(List.of(), null);
    return openOrRebuild(null, this::joinOrResume);
  }

  private RaftNode<C, R> joinOrResume() throws HostException {
    // A member that moves to another storage by joining again may leave its old files behind.
    StoragePrecheck found = storage == null ? inspectStorage() : inspect(storage);
    found.requireJoinable();
    StorageOpener opener = found.isEmpty() ? joining() : resuming();
    return open("join", found, opener, null, BootstrapMode.AT_ONCE);
  }

  private StorageOpener joining() {
    Membership self = Membership.of(Member.voter(host.node(), host.address()));
    return provider ->
        provider.join(
            host.cluster(), group, host.node(), self, host.environment().random("incarnation"));
  }

  private RaftNode<C, R> openOrRebuild(
      @Nullable Membership hints, DirectoryRebuilder.Opener<RaftNode<C, R>> opener)
      throws RaftException {
    try {
      host.nodes.requireOpen();
      if (directory == null
          || !(storageProvider(newEnvironment()) instanceof SegmentedStorage files)) {
        return opener.open();
      }
      GroupDirectoryLayout layout =
          new GroupDirectoryLayout(
              host.cluster(),
              host.node(),
              host::address,
              host.environment(),
              group,
              directory,
              files);
      return host.rebuilder.open(
          new DirectoryRebuilder.Target(directory, group, addresses(hints), layout), opener);
    } catch (HostException e) {
      throw RaftException.of(e);
    }
  }

  private static Map<NodeId, String> addresses(@Nullable Membership hints) {
    Map<NodeId, String> peers = new TreeMap<>();
    if (hints != null) {
      hints.members().forEach(member -> peers.put(member.id(), member.address()));
    }
    return peers;
  }

  private StoragePrecheck inspectStorage() throws HostException {
    GuardedEnvironment environment = newEnvironment();
    StoragePrecheck found = inspect(storageProvider(environment));
    if (home != null && found.isEmpty()) {
      for (Path other :
          List.of(home, ServiceDirectory.log(home), ServiceDirectory.database(home))) {
        found.requireNotMisplacedIn(filesIn(other, environment), other);
      }
    }
    return found;
  }

  private StoragePrecheck inspect(StorageProvider provider) throws HostException {
    return StoragePrecheck.inspect(provider, storageName(), group, host.node());
  }

  private String storageName() {
    return String.valueOf(directory == null ? storage : directory);
  }

  private StorageOpener bootstrapping(Membership initial) {
    return provider ->
        provider.bootstrap(
            host.cluster(), group, host.node(), initial, host.environment().random("incarnation"));
  }

  private StorageOpener resuming() {
    return provider ->
        (provider instanceof SegmentedStorage own
                ? own.withApplicationLevel(applicationLevel)
                : SharedLog.withApplicationLevel(provider, applicationLevel))
            .resume(host.cluster(), group, host.node(), host.environment().random("epoch"));
  }

  private void check(Membership initial) {
    Objects.requireNonNull(initial, "initial=null: pass the list of all initial members");
    check(InitialMembersValidator.problems(initial, host.node()), initial.settings());
  }

  private void check(List<String> memberProblems, @Nullable GroupSettings settings) {
    Problems problems = new Problems("group '" + group + "'");
    problems.given("group", group, "pass a group ID");
    if (factory == null) {
      checkStateMachine(problems);
      directory = home;
      problems.unless(
          directory == null ^ storage == null,
          "directory=%s and storage=%s: set exactly one of them",
          directory,
          storage);
    } else {
      problems.given("directory", home, "set the directory for this replica's files");
      directory = home == null || storage != null ? null : ServiceDirectory.log(home);
    }
    problems.unless(
        config.maxBatchBytes() <= host.maxMessageBytes(),
        "maxBatchBytes=%d exceeds the host's maxMessageBytes=%d",
        config.maxBatchBytes(),
        host.maxMessageBytes());
    memberProblems.forEach(problem -> problems.unless(false, "%s", problem));
    if (settings != null) {
      settings.check(problems);
    }
    problems.unless(
        group == null || !host.groups.containsKey(group),
        "group=%s is open on this host already",
        group);
    problems.throwIfAny();
  }

  // The casts are safe, because only a state machine of Command and Reply lists command types.
  @SuppressWarnings("unchecked")
  private void checkStateMachine(Problems problems) {
    problems.given("stateMachine", stateMachine, "pass the state machine to replicate");
    problems.within("applicationLevel", applicationLevel, 1, Integer.MAX_VALUE);
    if (stateMachine instanceof QueryableStateMachine<C, R> typed
        && !typed.commandTypes().isEmpty()) {
      List<CommandType<?, ?>> types = typed.commandTypes();
      commands = commands != null ? commands : (Codec<C>) Command.codec(types);
      replies = replies != null ? replies : (Codec<R>) Reply.codec(types);
      types.forEach(type -> applicationLevel = Math.max(applicationLevel, type.level()));
    }
    problems.given("commands", commands, "set the command codec");
    problems.unless(
        oldestApplicationLevel >= 1 && oldestApplicationLevel <= Math.max(1, applicationLevel),
        "oldestApplicationLevel=%d with applicationLevel=%d: pass a level from 1 to applicationLevel",
        oldestApplicationLevel,
        applicationLevel);
    for (int level : legacyCommands.keySet()) {
      problems.unless(
          level >= 1 && level < applicationLevel,
          "legacyCommands(%d) with applicationLevel=%d: pass a level of at least 1 that is below applicationLevel",
          level,
          applicationLevel);
    }
    problems.given("replies", replies, "set the reply codec");
    typedQueries = QueryHandlerRegistry.of(stateMachine, problems);
    if (stateMachine instanceof TimedStateMachine<C, R> timed) {
      tick = timed.tick();
      problems.given("tick()", tick, "return the command that the leader proposes at a deadline");
    }
  }

  /** Sets whether the routine messages of the start are logged at DEBUG instead of INFO. */
  GroupBuilder<C, R> quietStart(boolean quiet) {
    quietStart = quiet;
    return this;
  }

  /** Marks the group as one of a {@link GroupFactory}, whose replicas autopilot places. */
  GroupBuilder<C, R> placed() {
    isPlaced = true;
    return this;
  }

  private GuardedEnvironment newEnvironment() {
    return new GuardedEnvironment(host.environment(), group, host.node());
  }

  private StorageProvider storageProvider(GuardedEnvironment environment) {
    return storage != null ? storage : filesIn(Objects.requireNonNull(directory), environment);
  }

  private SegmentedStorage filesIn(Path path, GuardedEnvironment environment) {
    return new SegmentedStorage(
        host.environment().disk(),
        path,
        storageOptions,
        environment.executor(NodeEnvironment.Stage.MAINTENANCE));
  }

  /** Opens storage by bootstrapping, joining or resuming. */
  private interface StorageOpener {
    RaftStorage open(StorageProvider provider) throws StorageException;
  }

  /** Opens the factory's state machine, if any, and then the node. */
  private RaftNode<C, R> open(
      String call,
      StoragePrecheck found,
      StorageOpener opener,
      @Nullable Membership given,
      BootstrapMode mode)
      throws HostException {
    if (factory == null) {
      return openNode(call, found, opener, given, mode);
    }
    StateMachine<C, R> machine;
    DirectoryRebuilder.DatabaseGate gate = host.rebuilder.new DatabaseGate(group, addresses(given));
    // A database next to an empty log is not this replica's.
    HealingGate.CURRENT.set(host.rebuilder.isEnabled() && !found.isEmpty() ? gate : null);
    try {
      machine = factory.open(ServiceDirectory.database(Objects.requireNonNull(home)));
    } catch (IOException e) {
      // Wrap the cause, or a corrupt database would be taken for a corrupt log and rebuild it.
      throw HostException.of(
          new IOException("cannot open the state machine: " + e.getMessage(), e));
    } finally {
      HealingGate.CURRENT.remove();
    }
    try {
      stateMachine = machine;
      healingIndex = gate.healingIndex();
      nodeRegistered = false;
      Problems problems = new Problems("group '" + group + "'");
      checkStateMachine(problems);
      problems.throwIfAny();
      return openNode(call, found, opener, given, mode);
    } catch (HostException | RuntimeException | Error e) {
      if (!nodeRegistered) {
        RaftNode.closeStateMachine(machine, newEnvironment().guard());
      }
      throw e;
    }
  }

  /**
   * Opens the storage, then builds, registers and starts the node.
   *
   * @param given the member list that the application passed, or null if it passed none
   */
  private RaftNode<C, R> openNode(
      String call,
      StoragePrecheck found,
      StorageOpener opener,
      @Nullable Membership given,
      BootstrapMode mode)
      throws HostException {
    GuardedEnvironment environment = newEnvironment();
    environment.guard().logContext().setQuietStart(quietStart);
    GuardedLogger log = environment.log(GroupBuilder.class);
    if (found.isEmpty()) {
      host.services.requestGuard.recordChange(group);
    }
    RaftStorage opened;
    try {
      opened = storageDecorator.apply(opener.open(storageProvider(environment)));
    } catch (StorageException e) {
      throw HostException.of(e);
    }
    RaftNode<C, R> node = null;
    try {
      log.routine(found.describeOpened(call, opened.identity()));
      if (!(stateMachine instanceof Snapshottable)) {
        RestorePrecheck.requireWholeLog(
            log, group, Objects.requireNonNull(stateMachine).getClass(), opened);
      }
      boolean isRoot = mode == BootstrapMode.ON_REQUEST;
      ConfiguredMembers list =
          given == null || isRoot ? null : new ConfiguredMembers(group, host.node(), given);
      if (list != null && mode == BootstrapMode.AFTER_LISTENING) {
        list.requireUnchangedDuringBootstrap(opened.identity());
      }
      node = buildNode(environment, opened, given, mode);
      node.addLeaderServices(tick, leaderTasks, environment);
      String refusal = host.nodes.add(node);
      if (refusal != null) {
        node = null;
        throw new HostException(refusal);
      }
      nodeRegistered = true;
      node.runtime().repairer().attachTo(host.scrubber);
      host.services.enableComparison(group, node.runtime(), host.compareInterval);
      host.drainer.onOpening(node.runtime());
      node.runtime().start();
      Autopilot autopilot = host.services.autopilot();
      if (autopilot != null && (isRoot || isPlaced)) {
        autopilot.manage(group, node.runtime(), isRoot);
      }
      if (list != null) {
        list.logDifferences(node.runtime().membership(), node.runtime().bootstrapId() != null, log);
      }
      return node;
    } catch (RuntimeException | Error e) { // startup failed, so close the node or its storage
      if (node != null) {
        var unused = node.beginClose(Duration.ZERO);
      }
      throw e;
    } finally {
      if (node == null) {
        opened.close();
      }
    }
  }

  private RaftNode<C, R> buildNode(
      GuardedEnvironment environment,
      RaftStorage opened,
      @Nullable Membership given,
      BootstrapMode mode)
      throws HostException {
    StateMachineAdapter<C, R> adapter =
        new StateMachineAdapter<>(
            Objects.requireNonNull(stateMachine),
            Objects.requireNonNull(commands),
            Objects.requireNonNull(replies),
            Objects.requireNonNull(typedQueries));
    ListenerAdapter events = new ListenerAdapter(listener, environment);
    boolean usesSharedLog = SharedLog.isShared(storage);
    boolean sendsFreshSnapshots =
        opened.snapshots() != null
            && (stateMachine instanceof DurableState
                || (stateMachine instanceof Snapshottable && oldestApplicationLevel > 1));
    NodeSetup setup =
        new NodeSetup(
            group,
            InternalConfigFactory.toCoreConfig(
                config,
                opened.identity(),
                host.services.quiesceAfterNanos(config.electionTimeout(), usesSharedLog),
                sendsFreshSnapshots,
                oldestApplicationLevel),
            InternalConfigFactory.toRuntimeConfig(config, snapshots),
            opened,
            host.transport(),
            environment,
            adapter,
            events,
            host.metricsOf(group, environment.guard()),
            host.tracer(),
            given,
            mode,
            host.rebuilder.isEnabled(),
            applicationLevel,
            ReplicaDirectory.neighbourLevel(host.directories, group),
            host.services.receiveBudget,
            host.services.requestBudget,
            host.services.load,
            host.services.syncLimiter,
            host.services.sharedResources(config.electionTimeout(), usesSharedLog));

    BlockedCallDetector.Call call = environment.guard().watch("loading the stored state");
    try {
      if (!opened.identity().founding().mayHaveLog() && host.rebuilder.isRebuilding(group)) {
        ReplicatedState.invalidateDurableState(adapter, opened);
      }
      NodeRuntime runtime = new NodeRuntime(setup);
      runtime.damage().requireSnapshotAt(healingIndex);
      if (stateMachine instanceof QueryableStateMachine<C, R> queryable) {
        queryable.attachClock(runtime::estimateReplicatedTime);
      }
      CommandValidator<C> validator =
          new CommandValidator<>(
              new CommandValidator.Rules<>(
                  adapter.commands(), applicationLevel, new TreeMap<>(legacyCommands), admission),
              runtime,
              environment.log(CommandValidator.class));
      return new RaftNode<>(
          host, group, config, runtime, adapter, validator, storageName(), factory != null);
    } catch (StorageException e) {
      throw HostException.of(e);
    } finally {
      call.end();
    }
  }
}
