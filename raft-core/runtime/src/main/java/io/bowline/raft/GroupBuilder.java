package io.bowline.raft;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Submitter;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Configures and opens this host's replica of one group. Finish with [#open] under autopilot, and
/// otherwise with [#bootstrap], [#resume], [#bootstrapOrResume] or [#join]. They block while they
/// open the storage.
///
/// Not thread-safe.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public final class GroupBuilder<C, R> {
  static {
    EnvironmentInjector.registerDecoratorSetter(
        (builder, decorator) -> ((GroupBuilder<?, ?>) builder).storageDecorator = decorator);
  }

  // NodeOpener reads these settings, and never changes them.
  final RaftHost host;
  final GroupId group;
  final @Nullable StateMachineFactory<C, R> factory;
  final @Nullable StateMachine<C, R> stateMachine;
  @Nullable Codec<C> commands;
  @Nullable Codec<R> replies;

  /// The argument of [#directory(Path)].
  @Nullable Path home;

  @Nullable StorageProvider storage;
  UnaryOperator<RaftStorage> storageDecorator = UnaryOperator.identity();
  RaftConfig config = RaftConfig.defaults();
  StorageOptions storageOptions = StorageOptions.defaults();
  final List<RaftListener> listeners = new ArrayList<>();
  SnapshotConfig snapshots = SnapshotConfig.defaults();
  @Nullable Integer applicationLevel;
  @Nullable Integer oldestApplicationLevel;
  final NavigableMap<Integer, Codec<?>> legacyCommands = new TreeMap<>();
  @Nullable BiPredicate<Submitter, ? super C> admission;
  boolean quietStart;
  boolean isPlaced;
  final List<LeaderTask<C, R>> leaderTasks = new ArrayList<>();
  final List<CallPerformer<?, ?>> performers = new ArrayList<>();
  boolean performsCalls = true;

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

  /// Sets the codec for plain commands and queries. Required unless the commands are typed.
  ///
  /// @param codec the codec
  /// @return this builder
  public GroupBuilder<C, R> commands(Codec<C> codec) {
    commands = codec;
    return this;
  }

  /// Sets the codec for replies. Required unless the commands are typed.
  ///
  /// Every replica caches encoded replies in order to answer client retries. The cache is limited
  /// by size, so replicas that encoded a reply differently could evict different sessions and
  /// diverge. A reply must therefore encode to the same bytes on every replica. A new version of
  /// the application may change the encoding only after the group's application level has been
  /// raised.
  ///
  /// @param codec the codec
  /// @return this builder
  public GroupBuilder<C, R> replies(Codec<R> codec) {
    replies = codec == null ? null : Codec.withStorageFallback(codec);
    return this;
  }

  /// Sets the directory for this replica's log and snapshots. Set either this or [#storage].
  ///
  /// The log of a state machine that is passed as an object goes in the directory itself. A
  /// [StateMachineFactory], such as a service, always needs a directory. Its files go in the
  /// subdirectory `database`, and its log goes in `raft`, unless [#storage] is set too.
  ///
  /// @param path a directory that no other replica uses; bootstrap creates it if necessary
  /// @return this builder
  public GroupBuilder<C, R> directory(Path path) {
    home = path;
    return this;
  }

  /// Sets the storage of the log and snapshots, in place of the built-in one. A
  /// [StateMachineFactory] still needs a [#directory]. The provider has its own options and disk:
  /// [#storageOptions], the settings `bowline.storage.*` and the host's disk do not apply to it.
  ///
  /// @param provider a provider whose storage is not open yet
  /// @return this builder
  public GroupBuilder<C, R> storage(StorageProvider provider) {
    storage = provider;
    return this;
  }

  /// Sets the options of the log in [#directory].
  ///
  /// @param options the options; by default [StorageOptions#defaults()]
  /// @return this builder
  public GroupBuilder<C, R> storageOptions(StorageOptions options) {
    storageOptions = options;
    return this;
  }

  /// Sets this node's timeouts and limits.
  ///
  /// @param settings the configuration; by default [RaftConfig#defaults()]
  /// @return this builder
  public GroupBuilder<C, R> config(RaftConfig settings) {
    config = settings;
    return this;
  }

  /// Sets when and how fast this node takes snapshots, if the state machine is [Snapshottable].
  ///
  /// @param settings the configuration; by default [SnapshotConfig#defaults()]
  /// @return this builder
  public GroupBuilder<C, R> snapshots(SnapshotConfig settings) {
    snapshots = settings;
    return this;
  }

  /// Declares the highest application level (version of commands and behavior) that the codecs and
  /// state machine support. They must also support every lower level, down to
  /// [#oldestApplicationLevel]. See docs/guide/releases.md. A `RocksService` sets both levels
  /// itself, and the group does not open if this builder sets others.
  ///
  /// @param level at least 1; by default 1. It is raised to the highest level of a typed command
  /// @return this builder
  public GroupBuilder<C, R> applicationLevel(int level) {
    applicationLevel = level;
    return this;
  }

  /// Declares the lowest application level at which the state machine can still apply commands. Set
  /// it in the release that deletes the guards and handlers of lower levels, and deploy that
  /// release only after the group has been raised to this level.
  ///
  /// The node then never applies a command of a lower level. A voter does not open if its stored
  /// state is older, and halts if it meets such a command. A new replica of a [Snapshottable]
  /// starts from a fresh snapshot, and waits for as long as the leader cannot provide one.
  ///
  /// @param level from 1 to [#applicationLevel]; by default 1
  /// @return this builder
  public GroupBuilder<C, R> oldestApplicationLevel(int level) {
    oldestApplicationLevel = level;
    return this;
  }

  /// Supplies the command codec of an older application level. While the group is at that level,
  /// this node refuses each command that the codec cannot decode as
  /// [io.bowline.raft.model.Refusal.Invalid], because the command would halt the members that are
  /// not upgraded yet. Call it once for each level that the group may still be at. With typed
  /// commands, use [io.bowline.raft.model.CommandType#before] instead.
  ///
  /// @param level from 1 to one below [#applicationLevel]
  /// @param codec must throw on every command that the older version could not apply. Only `decode`
  ///   is called, on any thread, and its result is discarded
  /// @return this builder
  /// @throws IllegalArgumentException if the level already has a codec
  public GroupBuilder<C, R> legacyCommands(int level, Codec<?> codec) {
    if (legacyCommands.putIfAbsent(level, Objects.requireNonNull(codec, "codec")) != null) {
      throw new IllegalArgumentException(
          "legacyCommands is already set for level " + level + ": pass each level once");
    }
    return this;
  }

  /// Authorizes each command before this node proposes it. Each call adds a rule, and a command
  /// must pass all of them, in the order in which they were added. Without a rule, every command is
  /// admitted. Queries are not checked, and neither are committed commands, so the rule may differ
  /// between nodes and over time.
  ///
  /// @param rule called on the caller's thread or a transport thread, so it must be thread-safe and
  ///   must not block. If it returns false or throws, the command is refused as
  ///   [io.bowline.raft.model.Refusal.Invalid]
  /// @return this builder
  public GroupBuilder<C, R> admit(BiPredicate<Submitter, ? super C> rule) {
    Objects.requireNonNull(rule, "rule");
    BiPredicate<Submitter, ? super C> earlier = admission;
    BiPredicate<Submitter, C> both =
        (submitter, command) ->
            (earlier == null || earlier.test(submitter, command)) && rule.test(submitter, command);
    admission = both;
    return this;
  }

  /// Adds a listener for this node's events. The listeners receive each event in the order in which
  /// they were added.
  ///
  /// @param nodeListener the listener
  /// @return this builder
  public GroupBuilder<C, R> listener(RaftListener nodeListener) {
    listeners.add(Objects.requireNonNull(nodeListener, "listener"));
    return this;
  }

  /// Adds a task that runs whenever this node leads the group. Each call adds another task.
  ///
  /// @param task the task
  /// @return this builder
  public GroupBuilder<C, R> whileLeader(LeaderTask<C, R> task) {
    leaderTasks.add(Objects.requireNonNull(task, "task"));
    return this;
  }

  /// Adds the function that performs one kind of call to another system while this node leads. The
  /// group opens only if each call table of its service has exactly one.
  ///
  /// @param performer from [CallType#by]
  /// @return this builder
  public GroupBuilder<C, R> performing(CallPerformer<?, ?> performer) {
    performers.add(Objects.requireNonNull(performer, "performer"));
    return this;
  }

  /// Makes this node perform no calls to other systems, whatever [#performing] has added. The calls
  /// stay pending while it leads. Use it on every host of a staging system, which must not repeat
  /// what production does.
  ///
  /// @return this builder
  public GroupBuilder<C, R> withoutCalls() {
    performsCalls = false;
    return this;
  }

  /// Opens this host's replica under [autopilot][RaftHost.Builder#autopilot]. Call it on every
  /// host, at every start. It resumes existing data. An empty replica waits until the group adds
  /// it, or until [RaftAdmin#bootstrap] forms the group.
  ///
  /// @return the running node
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid, or the host runs
  ///   without autopilot; it lists every problem
  /// @throws RaftException with [RaftException.Reason#NO_DIRECTORY] if the parent of [#directory]
  ///   is missing, because the volume may not be mounted; also if the storage is locked or corrupt,
  ///   or belongs to another node, group or cluster
  public RaftNode<C, R> open() throws RaftException {
    try {
      return opened(new NodeOpener<>(this).open());
    } finally {
      host.hasTriedRoot = true;
    }
  }

  /// Creates and opens this host's replica of a new group.
  ///
  /// Call it once on every initial member, with the same list of voters. The group serves requests
  /// after all of them have stored the bootstrap record (docs/design/identity.md). Until then,
  /// requests are refused with [io.bowline.raft.model.Refusal.NotFounded]. A single-member group
  /// completes bootstrap immediately.
  ///
  /// **The state machine must be empty.** A preloaded state is outside the log, so nothing makes it
  /// equal on all members. To start from existing data, instead call `Restoration.importState`, in
  /// `raft-tools`.
  ///
  /// @param initial all initial members, including this node
  /// @return the running node
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
  ///   problem
  /// @throws RaftException if the storage already holds a replica (see [RaftException#reason]) or
  ///   cannot be created
  public RaftNode<C, R> bootstrap(Membership initial) throws RaftException {
    return opened(new NodeOpener<>(this).bootstrap(initial));
  }

  /// Opens an existing replica that was created by a bootstrap or a join.
  ///
  /// **The call does not wait for [Snapshottable#restore] or for the replay of the log.** Reads
  /// through the node wait for the state. Use the state machine's own fields only in a task of
  /// [#whileLeader], or after a read with `ReadMode.anyMember()` has succeeded.
  ///
  /// @return the running node
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
  ///   problem
  /// @throws RaftException if the storage is missing, locked or corrupt, or belongs to another
  ///   node, group or cluster
  public RaftNode<C, R> resume() throws RaftException {
    return opened(new NodeOpener<>(this).resume(null));
  }

  /// Like [#resume()], with fallback addresses for members that do not answer at their stored
  /// address. The hints never change the membership; differences are logged as warnings.
  ///
  /// @param hints the IDs and addresses of some or all members
  /// @return the running node
  /// @throws RaftException in the same cases as [#resume()]
  public RaftNode<C, R> resume(Membership hints) throws RaftException {
    return opened(new NodeOpener<>(this).resume(Objects.requireNonNull(hints, "hints")));
  }

  /// Resumes the replica if the storage holds one, and otherwise creates an empty one. It is safe
  /// to call this method at every start.
  ///
  /// An empty replica serves nothing until [RaftAdmin#bootstrap] or `bowline admin bootstrap` forms
  /// the group, because an unmounted volume looks like a first start. The parent of [#directory]
  /// must exist. A node that lost its disk returns with a new incarnation (storage ID), so the
  /// other members do not count it toward the quorum.
  ///
  /// @param initial all initial members, including this node; after bootstrap they serve only as
  ///   fallback addresses, as in [#resume(Membership)]
  /// @return the running node
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
  ///   problem
  /// @throws RaftException with [RaftException.Reason#NO_DIRECTORY] if the parent is missing, and
  ///   in the same cases as [#bootstrap] and [#resume]
  public RaftNode<C, R> bootstrapOrResume(Membership initial) throws RaftException {
    return opened(new NodeOpener<>(this).bootstrapOrResume(initial));
  }

  /// Creates and opens an empty replica for an existing group. It serves no requests until the
  /// leader adds it with [RaftAdmin#add]. A directory created by an earlier join or by the `renew`
  /// command is resumed, so it is safe to call this method at every startup.
  ///
  /// @return the running node
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
  ///   problem
  /// @throws RaftException if [#bootstrap] created the directory, or in the same cases as [#resume]
  public RaftNode<C, R> join() throws RaftException {
    return opened(new NodeOpener<>(this).join());
  }

  private RaftNode<C, R> opened(RaftNode<C, R> node) {
    if (SharedLog.isShared(storage)) {
      host.nodes.databases.onOpened(this);
    }
    return node;
  }

  /// Sets whether the routine messages of the start are logged at DEBUG instead of INFO.
  GroupBuilder<C, R> quietStart(boolean quiet) {
    quietStart = quiet;
    return this;
  }

  /// Marks the group as one of a [GroupFactory], whose replicas autopilot places.
  GroupBuilder<C, R> placed() {
    isPlaced = true;
    return this;
  }
}
