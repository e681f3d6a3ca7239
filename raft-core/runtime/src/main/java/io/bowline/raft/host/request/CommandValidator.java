package io.bowline.raft.host.request;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Submitter;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.validation.NewRequests;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Decides whether a command may be proposed. A committed command that a replica cannot decode
/// halts that replica, so the command must decode with this node's codec, and with the codec of the
/// oldest application level that a member may still run.
///
/// The applied level never decreases and never exceeds the group's, so a command that passes at the
/// applied level stays acceptable. The reverse does not hold, because the applied level can lag. A
/// command that fails is therefore checked again inside a linearizable read.
///
/// Thread-safe. It calls the application's code on the caller's thread, and on the apply stage.
public final class CommandValidator<C> {
  /// The application's rules for commands.
  ///
  /// @param supportedLevel the application level of `commands`
  /// @param legacyCodecs the command codecs of lower levels, by level
  public record Rules<C>(
      Codec<C> commands,
      int supportedLevel,
      NavigableMap<Integer, Codec<?>> legacyCodecs,
      @Nullable BiPredicate<Submitter, ? super C> admission) {}

  private final Rules<C> rules;
  private final NodeRuntime runtime;
  private final GuardedLogger log;

  /// The last group level that was reported as unprotected. A race only repeats the warning.
  private volatile int warnedLevel;

  public CommandValidator(Rules<C> rules, NodeRuntime runtime, GuardedLogger log) {
    this.rules = rules;
    this.runtime = runtime;
    this.log = log;
  }

  /// Returns why this node cannot decode the command or the submitter may not send it, or null.
  public @Nullable Refusal check(Payload command, Submitter submitter) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      C decoded = NewRequests.decode(rules.commands(), command.view());
      return decoded == null
          ? new Refusal.Invalid("the codec decoded the command to null")
          : authorize(decoded, submitter);
    } catch (Throwable e) {
      return UserCodeRefusals.decodeFailure(e);
    } finally {
      UserCodeGuard.clearInterrupt(interrupted); // clear any interrupt that the application set
    }
  }

  private @Nullable Refusal authorize(C command, Submitter submitter) {
    if (command instanceof Command typed && typed.isBuiltIn()) {
      return new Refusal.Invalid("only the leader itself can propose a built-in command");
    }
    BiPredicate<Submitter, ? super C> admission = rules.admission();
    try {
      return admission == null
              || isMembersTick(command, submitter)
              || admission.test(submitter, command)
          ? null
          : new Refusal.Invalid(
              "the service does not admit this command from "
                  + switch (submitter.role()) {
                    case MEMBER -> "member '" + submitter.name() + "'";
                    case CLIENT -> "client '" + submitter.name() + "'";
                    case ANONYMOUS -> "an anonymous caller";
                  });
    } catch (Throwable e) {
      return UserCodeRefusals.handlerFailure(runtime, "the service's admission check", e);
    }
  }

  private static boolean isMembersTick(Object command, Submitter submitter) {
    return submitter.role() == Submitter.Role.MEMBER && Command.tick().equals(command);
  }

  /// Returns why a member could not decode or apply the command at the applied application level,
  /// or null. That level can lag, so pass a caller's command to [#proposeIfLevelAllows] instead of
  /// refusing it.
  public @Nullable Refusal checkLevel(Payload command) {
    int level = runtime.applicationLevel();
    if (level >= rules.supportedLevel()) {
      return null;
    }
    int oldest = runtime.oldestApplicationLevel();
    if (level < oldest) { // this node would halt on the command (protocol.md rule 44)
      return new Refusal.Invalid(
          "the group is at application level "
              + level
              + ", but oldestApplicationLevel="
              + oldest
              + ": run bowline admin raise-application-level "
              + oldest);
    }
    Refusal tooNew = null;
    try {
      if (rules.commands().decode(command.view()) instanceof Command typed) {
        tooNew = checkTyped(typed, level);
      } else {
        warnIfUnprotected();
      }
    } catch (Throwable e) {
      return UserCodeRefusals.decodeFailure(e);
    }
    // An old type can have a changed request, which only the older codec recognizes.
    return tooNew != null ? tooNew : checkLegacyCodec(command, level);
  }

  private static @Nullable Refusal checkTyped(Command command, int level) {
    Refusal tooNew = checkTypeLevel(command.type(), level);
    if (tooNew != null) {
      return tooNew;
    }
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      command.requireDecodableAt(level);
      return null;
    } catch (Throwable e) {
      return UserCodeRefusals.failure(
          "the group is at application level "
              + level
              + ": upgrade all members and raise the level before you send this request. The"
              + " earlier codec of "
              + command.type()
              + " cannot decode it: ",
          e);
    } finally {
      UserCodeGuard.clearInterrupt(interrupted);
    }
  }

  private static @Nullable Refusal checkTypeLevel(CommandType<?, ?> type, int level) {
    return type.level() <= level
        ? null
        : new Refusal.Invalid(
            type
                + " needs application level "
                + type.level()
                + ", but the group is at level "
                + level
                + ": upgrade all members and raise the level before you send it");
  }

  private @Nullable Refusal checkLegacyCodec(Payload command, int level) {
    Map.Entry<Integer, Codec<?>> legacy = rules.legacyCodecs().ceilingEntry(level);
    if (legacy == null) {
      return null;
    }
    String prefix =
        "the group is at application level "
            + level
            + ": upgrade all members and raise the level before you send this command. The codec of"
            + " level "
            + legacy.getKey();
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      return legacy.getValue().decode(command.view()) != null
          ? null
          : new Refusal.Invalid(prefix + " decoded it to null");
    } catch (Throwable e) {
      return UserCodeRefusals.failure(prefix + " cannot decode it: ", e);
    } finally {
      UserCodeGuard.clearInterrupt(interrupted);
    }
  }

  /// Uses a leader's latest membership, because it has the group's level even during a replay.
  private void warnIfUnprotected() {
    if (runtime.view().role() != NodeRole.LEADER) {
      return;
    }
    int level = runtime.membership().settings().applicationLevel();
    if (level != warnedLevel
        && level < rules.supportedLevel()
        && !rules.legacyCodecs().containsKey(level)) {
      warnedLevel = level;
      log.warn(
          null,
          "this node supports application level "
              + rules.supportedLevel()
              + " and the group is at level "
              + level
              + ", so a new kind of command could halt older members. Pass the older codec to"
              + " GroupBuilder.legacyCommands, or raise the level; see"
              + " docs/guide/low-level.md");
    }
  }

  /// Waits until this node has confirmed that it leads and has applied every committed raise of the
  /// level. Then proposes the command, or passes the refusal to `refuser`.
  public void proposeIfLevelAllows(
      Proposal proposal, Payload command, long deadlineNanos, Consumer<Refusal> refuser) {
    Query recheck =
        new Query(ReadMode.linearizable(), command.length(), deadlineNanos, proposal.replyBuffer) {
          @Override
          protected Answer run(long lastApplied) {
            Refusal tooNew = checkLevel(command);
            return new Answer(
                () ->
                    refuseIfAny(
                        tooNew != null ? tooNew : runtime.propose(List.of(proposal), false),
                        refuser),
                0);
          }

          @Override
          protected void refused(Refusal refusal) {
            refuser.accept(refusal);
          }
        };
    recheck.isInternal = proposal.isInternal;
    refuseIfAny(runtime.read(List.of(recheck), false), refuser);
  }

  private static void refuseIfAny(@Nullable Refusal refusal, Consumer<Refusal> refuser) {
    if (refusal != null) {
      refuser.accept(refusal);
    }
  }
}
