package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.ReplicaDirectory;
import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.autopilot.HostList;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.config.ConfiguredMembers;
import io.bowline.raft.host.config.InitialMembersValidator;
import io.bowline.raft.host.config.RestorePrecheck;
import io.bowline.raft.host.config.StoragePrecheck;
import io.bowline.raft.host.rebuild.DirectoryRebuilder;
import io.bowline.raft.host.rebuild.GroupDirectoryLayout;
import io.bowline.raft.host.request.CommandValidator;
import io.bowline.raft.host.request.LocalReplyCopier;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.NodeSetup;
import io.bowline.raft.runtime.NodeSetup.BootstrapMode;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.database.DatabaseStore;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HealingGate;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.validation.DeferredChecks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Opens one replica with the settings of a [GroupBuilder], which documents the entry points.
///
/// 1. Validate the settings, before any file is created.
/// 2. Inspect the storage, and choose whether to bootstrap, join or resume it.
/// 3. Open the factory's state machine, if there is a factory, and then the storage.
/// 4. Build, register and start the node.
///
/// A rebuild of a corrupt directory repeats steps 2 to 4. Each instance serves one call, on the
/// caller's thread.
final class NodeOpener<C, R> {
  private final GroupBuilder<C, R> settings;
  private final RaftHost host;
  private final GroupId group;

  // The builder's values, which a state machine's command types may complete.
  private @Nullable Codec<C> commands;
  private @Nullable Codec<R> replies;
  private int applicationLevel;
  private int oldestApplicationLevel;

  /// With a factory, null until that has opened the state machine.
  private @Nullable StateMachine<C, R> stateMachine;

  /// Whether the host has taken the node, which then closes the factory's state machine.
  private boolean nodeRegistered;

  /// The index that a snapshot must reach if the factory's database could not open, or 0.
  private long healingIndex;

  /// The directory of the log, derived during validation.
  private @Nullable Path directory;

  /// The tick of a [TimedStateMachine], collected during validation.
  private @Nullable C tick;

  /// Collected during validation, so that an invalid list is refused before any file is created.
  private @Nullable QueryHandlerRegistry typedQueries;

  private boolean hasTables;

  NodeOpener(GroupBuilder<C, R> settings) {
    this.settings = settings;
    this.host = settings.host;
    this.group = settings.group;
    this.stateMachine = settings.stateMachine;
    this.commands = settings.commands;
    this.replies = settings.replies;
  }

  RaftNode<C, R> open() throws RaftException {
    Autopilot autopilot = host.services.autopilot();
    check(autopilot == null ? List.of("open() needs RaftHost.Builder.autopilot") : List.of(), null);
    HostList list = Objects.requireNonNull(autopilot).list();
    Membership listed = list.initialMembers(list.hosts().keySet());
    if (settings.home != null) {
      host.requireParent(settings.home);
    }
    requireParentOfStorage();
    return openOrRebuild(
        listed,
        () -> {
          StoragePrecheck found = inspectStorage();
          StorageOpener creating =
              listed.member(host.node()) == null ? joining() : bootstrapping(listed);
          StorageOpener opener = found.isEmpty() ? creating : resuming();
          return open("open", found, opener, listed, BootstrapMode.AUTOPILOT);
        });
  }

  RaftNode<C, R> bootstrap(Membership initial) throws RaftException {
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

  RaftNode<C, R> bootstrapOrResume(Membership initial) throws RaftException {
    check(initial);
    if (settings.storage == null) {
      host.requireParent(Objects.requireNonNull(settings.home));
    }
    requireParentOfStorage();
    return openOrRebuild(
        initial,
        () -> {
          StoragePrecheck found = inspectStorage();
          StorageOpener opener = found.isEmpty() ? bootstrapping(initial) : resuming();
          return open("bootstrapOrResume", found, opener, initial, BootstrapMode.ON_REQUEST);
        });
  }

  RaftNode<C, R> join() throws RaftException {
    check(List.of(), null);
    return openOrRebuild(null, this::joinOrResume);
  }

  RaftNode<C, R> resume(@Nullable Membership hints) throws RaftException {
    check(hints == null ? List.of() : InitialMembersValidator.addressProblems(hints), null);
    return openOrRebuild(
        hints,
        () -> {
          StoragePrecheck found = inspectStorage();
          found.requireResumable();
          return open("resume", found, resuming(), hints, BootstrapMode.AT_ONCE);
        });
  }

  private RaftNode<C, R> joinOrResume() throws HostException {
    // A member that moves to another storage by joining again may leave its old files behind.
    StoragePrecheck found = settings.storage == null ? inspectStorage() : inspect(settings.storage);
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
          || !(storageProvider(newEnvironment()) instanceof GroupStorageProvider files)) {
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
      // Applications probe for a missing directory, and a host directory reports its own groups.
      if (e.reason() != HostException.Reason.NO_DIRECTORY && !settings.isPlaced) {
        host.metrics.onOpenFailed(group);
      }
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
    StorageProvider provider = storageProvider(environment);
    StoragePrecheck found = inspect(provider);
    if (!found.isEmpty()) {
      return found;
    }
    Set<Path> others = new LinkedHashSet<>();
    Path location = provider.location();
    if (location != null) {
      StoragePrecheck.requireNoHostDirectoryNear(host.environment().disk(), location);
      others.addAll(ServiceDirectory.oneLevelOff(location));
    }
    if (settings.home != null) {
      others.addAll(ServiceDirectory.oneLevelOff(settings.home));
      Collections.addAll(others, settings.home, ServiceDirectory.database(settings.home));
    }
    for (Path other : others) {
      found.requireNotMisplacedIn(filesIn(other, environment), other);
    }
    return found;
  }

  private void requireParentOfStorage() throws RaftException {
    Path location = settings.storage == null ? null : settings.storage.location();
    if (location != null) {
      host.requireParent(location);
    }
  }

  private StoragePrecheck inspect(StorageProvider provider) throws HostException {
    return StoragePrecheck.inspect(provider, storageName(), group, host.node());
  }

  private String storageName() {
    return String.valueOf(directory == null ? settings.storage : directory);
  }

  private StorageOpener bootstrapping(Membership initial) {
    return provider ->
        provider.bootstrap(
            host.cluster(), group, host.node(), initial, host.environment().random("incarnation"));
  }

  private StorageOpener resuming() {
    return provider ->
        provider
            .withApplicationLevel(applicationLevel)
            .resume(host.cluster(), group, host.node(), host.environment().random("epoch"));
  }

  private void check(Membership initial) {
    Objects.requireNonNull(initial, "initial=null: pass the list of all initial members");
    check(InitialMembersValidator.problems(initial, host.node()), initial.settings());
  }

  private void check(List<String> memberProblems, @Nullable GroupSettings initial) {
    Problems problems = new Problems("group '" + group + "'");
    problems.given("group", group, "pass a group ID");
    if (settings.factory == null) {
      checkStateMachine(problems);
      directory = settings.home;
      problems.unless(
          directory == null ^ settings.storage == null,
          "directory=%s and storage=%s: set exactly one of them",
          directory,
          settings.storage);
    } else {
      problems.given("directory", settings.home, "set the directory for this replica's files");
      directory =
          settings.home == null || settings.storage != null
              ? null
              : ServiceDirectory.log(settings.home);
    }
    problems.unless(
        settings.config.maxBatchBytes() <= host.maxMessageBytes(),
        "maxBatchBytes=%d exceeds the host's maxMessageBytes=%d",
        settings.config.maxBatchBytes(),
        host.maxMessageBytes());
    memberProblems.forEach(problem -> problems.unless(false, "%s", problem));
    if (initial != null) {
      problems.check(initial);
    }
    problems.unless(
        group == null
            || !host.groups.containsKey(group)
            || host.directories.stream().anyMatch(one -> one.belongsToRetry(group)),
        "group=%s is open on this host already",
        group);
    problems.throwIfAny();
  }

  // The casts are safe, because only a state machine of Command and Reply lists command types.
  @SuppressWarnings("unchecked")
  private void checkStateMachine(Problems problems) {
    problems.given("stateMachine", stateMachine, "pass the state machine to replicate");
    resolveDeclaration(problems);
    if (settings.performsCalls) {
      checkPerformers(problems);
    }
    if (stateMachine instanceof QueryableStateMachine<C, R> typed
        && !typed.commandTypes().isEmpty()) {
      List<CommandType<?, ?>> types = typed.commandTypes();
      commands = commands != null ? commands : (Codec<C>) Command.codec(types);
      replies = replies != null ? replies : (Codec<R>) Reply.codec(types);
    }
    problems.given("commands", commands, "set the command codec");
    if (commands != null) {
      commands.checkType();
    }
    DeferredChecks.runAll();
    problems.unless(
        oldestApplicationLevel >= 1 && oldestApplicationLevel <= Math.max(1, applicationLevel),
        "oldestApplicationLevel=%d with applicationLevel=%d: pass a level from 1 to applicationLevel",
        oldestApplicationLevel,
        applicationLevel);
    for (int level : settings.legacyCommands.keySet()) {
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

  private void checkPerformers(Problems problems) {
    Set<String> declared = stateMachine instanceof CallStore calls ? calls.callTables() : Set.of();
    Set<String> performed = new HashSet<>();
    for (CallPerformer<?, ?> performer : settings.performers) {
      String name = performer.type().name();
      problems.unless(
          declared.contains(name),
          "the service does not declare call table '%s': add it with RocksService.calls",
          name);
      problems.unless(
          performed.add(name), "call table '%s' has two functions: register only one", name);
    }
    for (String name : declared) {
      problems.unless(
          performed.contains(name),
          "call table '%s' has no function: pass one to GroupBuilder.performing, or declare a"
              + " CallPerformer bean. A copy that must perform no calls uses withoutCalls(), or"
              + " bowline.perform-calls=false; see docs/guide/calls.md",
          name);
    }
  }

  /// Checks the service's needs. Takes each level from the builder or the service, or from both.
  private void resolveDeclaration(Problems problems) {
    ServiceDeclaration service =
        stateMachine instanceof QueryableStateMachine<C, R> queryable
            ? queryable.serviceDeclaration()
            : ServiceDeclaration.implying(1);
    hasTables = !service.tables().isEmpty();
    problems.unless(
        !service.usesDates() || host.transport().supportsHostMessages(),
        "a service with dates requires a transport that supports host messages, such as"
            + " GrpcTransport");
    int level = Objects.requireNonNullElse(settings.applicationLevel, service.supportedLevel());
    problems.within("applicationLevel", level, 1, Integer.MAX_VALUE);
    applicationLevel = Math.max(level, service.impliedLevel());
    problems.unless(
        service.applicationLevel() == 0 || applicationLevel == service.supportedLevel(),
        "applicationLevel=%d, but the service sets %d: set it only on the service",
        level,
        service.applicationLevel());

    int oldest = service.oldestApplicationLevel();
    oldestApplicationLevel =
        Objects.requireNonNullElse(settings.oldestApplicationLevel, Math.max(1, oldest));
    problems.unless(
        oldest == 0 || oldestApplicationLevel == oldest,
        "oldestApplicationLevel=%d, but the service sets %d: set it only on the service",
        oldestApplicationLevel,
        oldest);
  }

  private GuardedEnvironment newEnvironment() {
    return new GuardedEnvironment(host.environment(), group, host.node());
  }

  private StorageProvider storageProvider(GuardedEnvironment environment) {
    return settings.storage != null
        ? settings.storage
        : filesIn(Objects.requireNonNull(directory), environment);
  }

  private GroupStorageProvider filesIn(Path path, GuardedEnvironment environment) {
    return new GroupStorageProvider(
        host.environment().disk(),
        path,
        settings.storageOptions,
        environment.executor(NodeEnvironment.Stage.MAINTENANCE));
  }

  /// Opens storage by bootstrapping, joining or resuming.
  private interface StorageOpener {
    RaftStorage open(StorageProvider provider) throws StorageException;
  }

  private RaftNode<C, R> open(
      String call,
      StoragePrecheck found,
      StorageOpener opener,
      @Nullable Membership given,
      BootstrapMode mode)
      throws HostException {
    DirectoryRebuilder.Opener<RaftNode<C, R>> work =
        () -> openMachineAndNode(call, found, opener, given, mode);
    return settings.isPlaced
        ? work.open()
        : ReplicaDirectory.openDirectly(host.directories, group, work);
  }

  /// Opens the factory's state machine, if any, and then the node.
  private RaftNode<C, R> openMachineAndNode(
      String call,
      StoragePrecheck found,
      StorageOpener opener,
      @Nullable Membership given,
      BootstrapMode mode)
      throws HostException {
    if (settings.factory == null) {
      return openNode(call, found, opener, given, mode);
    }
    StateMachine<C, R> machine;
    boolean isRetry = host.directories.stream().anyMatch(one -> one.isRetrying(group));
    DirectoryRebuilder.DatabaseGate gate =
        host.rebuilder.new DatabaseGate(group, addresses(given), isRetry);
    // A database next to an empty log is not this replica's.
    HealingGate.CURRENT.set(host.rebuilder.isEnabled() && !found.isEmpty() ? gate : null);
    try {
      machine =
          settings.factory.open(ServiceDirectory.database(Objects.requireNonNull(settings.home)));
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

  /// Opens the storage, then builds, registers and starts the node.
  ///
  /// @param given the member list that the application passed, or null if it passed none
  private RaftNode<C, R> openNode(
      String call,
      StoragePrecheck found,
      StorageOpener opener,
      @Nullable Membership given,
      BootstrapMode mode)
      throws HostException {
    String inUse = UsedStateMachines.problem(Objects.requireNonNull(stateMachine));
    if (inUse != null) {
      throw new HostException(inUse);
    }
    GuardedEnvironment environment = newEnvironment();
    environment.guard().logContext().setQuietStart(settings.quietStart);
    GuardedLogger log = environment.log(GroupBuilder.class);
    if (found.isEmpty()) {
      host.services.requestGuard.recordChange(group);
    }
    RaftStorage undecorated;
    try {
      undecorated = opener.open(storageProvider(environment));
    } catch (StorageException e) {
      throw HostException.of(e);
    }
    RaftStorage opened = settings.storageDecorator.apply(undecorated);
    RaftNode<C, R> node = null;
    try {
      log.routine(found.describeOpened(call, opened.identity()));
      if (opened.snapshots() == null) {
        throw new HostException(
            undecorated.getClass().getName()
                + ".snapshots() returned null: return a SnapshotFiles, which also keeps the marks"
                + " of the replica, such as that it is outvoted");
      }
      if (!(stateMachine instanceof Snapshottable)) {
        RestorePrecheck.requireWholeLog(
            log, group, Objects.requireNonNull(stateMachine).getClass(), opened);
      }
      boolean isRoot = mode == BootstrapMode.AUTOPILOT;
      ConfiguredMembers list =
          given == null || isRoot ? null : new ConfiguredMembers(group, host.node(), given);
      if (list != null && mode == BootstrapMode.ON_REQUEST) {
        list.requireUnchangedDuringBootstrap(opened.identity());
      }
      node = buildNode(environment, opened, given, rememberMode(mode, opened));
      SharedLog.onQueueAdvanced(undecorated, node.runtime()::onLogQueueAdvanced);
      node.addLeaderServices(tick, settings.leaderTasks, environment);
      if (stateMachine instanceof CallStore calls && !calls.callTables().isEmpty()) {
        if (settings.performsCalls) {
          node.addCallDispatchers(calls, settings.performers, environment);
        } else {
          log.warn(null, "this node performs no calls, so they stay pending while it leads");
        }
      }
      String refusal = host.nodes.add(node);
      if (refusal != null) {
        node = null;
        throw new HostException(refusal);
      }
      nodeRegistered = true;
      UsedStateMachines.add(Objects.requireNonNull(stateMachine), node.runtime());
      node.runtime().repairer().attachTo(host.scrubber);
      host.services.enableComparison(group, node.runtime(), host.compareInterval);
      host.drainer.onOpening(node.runtime());
      node.runtime().start();
      Autopilot autopilot = host.services.autopilot();
      if (autopilot != null && (isRoot || settings.isPlaced)) {
        autopilot.manage(group, node.runtime(), isRoot);
      } else if (list == null && node.runtime().bootstrapId() != null) {
        ConfiguredMembers.warnIfSoleAddressDiffers(
            host.node(), host.address(), node.runtime().membership(), log);
      }
      if (list != null) {
        list.logDifferences(node.runtime().membership(), node.runtime().bootstrapId() != null, log);
      }
      return node;
    } catch (RuntimeException | Error e) { // startup failed, so close the node or its storage
      if (node != null) {
        var _ = node.beginClose(Duration.ZERO);
      }
      throw e;
    } finally {
      if (node == null) {
        opened.close();
      }
    }
  }

  /// An empty replica that has once waited for a request keeps waiting after `resume`, because it
  /// may stand on an unmounted volume (identity.md rule 10).
  private static BootstrapMode rememberMode(BootstrapMode mode, RaftStorage opened)
      throws HostException {
    if (opened.identity().founding().state() != Founding.State.FRESH) {
      return mode;
    }
    ReplicaMarks marks = opened.snapshots().marks();
    if (mode == BootstrapMode.AT_ONCE) {
      return marks.bootstrapsOnRequest() ? BootstrapMode.ON_REQUEST : mode;
    }
    try {
      marks.setBootstrapsOnRequest();
    } catch (StorageException e) {
      throw HostException.of(e);
    }
    return mode;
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
            Objects.requireNonNull(typedQueries),
            new LocalReplyCopier(hasTables));
    ListenerAdapter events = new ListenerAdapter(settings.listeners, environment);
    boolean usesSharedLog = SharedLog.isShared(settings.storage);
    NodeSetup setup =
        new NodeSetup(
            group,
            InternalConfigFactory.toCoreConfig(
                settings.config,
                opened.identity(),
                host.services.quiesceAfterNanos(settings.config.electionTimeout(), usesSharedLog),
                stateMachine instanceof Snapshottable,
                oldestApplicationLevel),
            InternalConfigFactory.toRuntimeConfig(settings.config, settings.snapshots),
            opened,
            environment,
            host.metricsOf(group, environment.guard()),
            new NodeSetup.Application(adapter, events, applicationLevel),
            new NodeSetup.Startup(mode, given, healingIndex, mayLoseDatabase(opened, environment)),
            hostSetup(usesSharedLog));

    BlockedCallDetector.Call call = environment.guard().watch("loading the stored state");
    try {
      if (!opened.identity().founding().mayHaveLog() && host.rebuilder.isRebuilding(group)) {
        DatabaseStore.invalidate(adapter, opened);
      }
      NodeRuntime runtime = new NodeRuntime(setup);
      if (stateMachine instanceof QueryableStateMachine<C, R> queryable) {
        queryable.attachGroup(group);
        queryable.attachClock(runtime::estimateReplicatedTime);
      }
      CommandValidator<C> validator =
          new CommandValidator<>(
              new CommandValidator.Rules<>(
                  adapter.commands(),
                  applicationLevel,
                  new TreeMap<>(settings.legacyCommands),
                  settings.admission),
              runtime,
              environment.log(CommandValidator.class));
      return new RaftNode<>(
          host,
          group,
          settings.config,
          runtime,
          adapter,
          validator,
          storageName(),
          settings.factory != null);
    } catch (StorageException e) {
      throw HostException.of(e);
    } finally {
      call.end();
    }
  }

  /// A temporary volume survives restarts of the process, so only its mount gives it away.
  private boolean mayLoseDatabase(RaftStorage opened, GuardedEnvironment environment) {
    SnapshotFiles snapshots = opened.snapshots();
    if (host.isDatabaseVolumePersistent
        || snapshots == null
        || !(stateMachine instanceof SyncableState database)) {
      return false;
    }
    Path path = database.location().orElse(null);
    if (path == null && settings.factory != null) {
      path = ServiceDirectory.database(Objects.requireNonNull(settings.home));
    }
    if (path == null || snapshots.sharesMountWith(path)) {
      return false;
    }
    environment
        .log(GroupBuilder.class)
        .info(
            "the database is on another mount than the log, so every compaction copies it. If its"
                + " volume is as durable as the log's, set"
                + " bowline.persistent-database-volume=true",
            "database",
            path);
    return true;
  }

  private NodeSetup.Host hostSetup(boolean usesSharedLog) {
    return new NodeSetup.Host(
        host.transport(),
        host.tracer(),
        host.rebuilder.isEnabled(),
        host.services.receiveBudget,
        host.services.requestBudget,
        host.services.unstoredBudget,
        host.services.load,
        host.services.syncLimiter,
        host.services.sharedResources(settings.config.electionTimeout(), usesSharedLog));
  }
}
