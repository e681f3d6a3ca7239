package io.bowline.raft.host.request;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Submitter;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeEventListener.LeaderView;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.ProposalTracer;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.runtime.request.ViewCall;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.watch.WatchProtocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Validates one batch of remote client requests for one group and submits them to the runtime.
/// Commands are proposed as the bytes that the client sent, without re-encoding.
///
/// Created and run on the transport thread that received the batch.
public final class ClientRequestBatch {
  /// The step that needs the application's codecs.
  public interface Decoder {
    /// Returns the call that answers an encoded query, typed or not. It yields
    /// [WatchProtocol#REGISTERED] if the watch must wait.
    Callable<Payload> prepare(Payload query, WatchProtocol.@Nullable Request watch);

    /// Whether an encoded query is the request of a watch.
    boolean isWatch(Payload request);
  }

  /// The settings of the group that bound a request.
  public record Limits(int maxCommandBytes, Duration proposalTimeout, Duration electionTimeout) {}

  private static final Refusal NO_HANDSHAKE =
      new Refusal.Closed(
          "the connection must complete the client handshake with the group before it "
              + "sends requests");

  private final GroupId group;
  private final NodeRuntime runtime;
  private final Decoder decoder;
  private final CommandValidator<?> validator;
  private final Limits limits;
  private final long nowNanos;
  private final ReplyBuffer replies;
  private final ProposalTracer traces;

  public ClientRequestBatch(
      GroupId group,
      NodeRuntime runtime,
      Decoder decoder,
      CommandValidator<?> validator,
      Limits limits,
      long nowNanos,
      ReplyBuffer replies) {
    this.group = group;
    this.runtime = runtime;
    this.decoder = decoder;
    this.validator = validator;
    this.limits = limits;
    this.nowNanos = nowNanos;
    this.replies = replies;
    this.traces = runtime.tracer();
  }

  /// Answers client handshakes and executes the other requests. The handshake tells the client the
  /// group's bootstrap ID, which distinguishes this group from an earlier one with the same name.
  /// Any other request is refused unless a handshake on its connection confirmed the current ID.
  public void process(List<ClientRequest> batch, ClientHandshakes handshakes) {
    FoundingId bootstrapId = runtime.bootstrapId();
    if (bootstrapId == null) {
      Refusal notYet = runtime.notBootstrapped();
      batch.forEach(request -> refuse(request.id(), notYet));
      return;
    }
    FoundingId confirmedId = handshakes.bootstrapId(group);
    if (bootstrapId.equals(confirmedId) && !containsHandshake(batch)) {
      execute(batch, handshakes);
      return;
    }
    List<ClientRequest> accepted = new ArrayList<>(batch.size());
    for (ClientRequest request : batch) {
      if (request instanceof ClientRequest.Greet greet) {
        handleHandshake(greet, bootstrapId, handshakes);
        confirmedId = handshakes.bootstrapId(group);
      } else if (bootstrapId.equals(confirmedId)) {
        accepted.add(request);
      } else {
        refuse(
            request.id(),
            confirmedId == null
                ? NO_HANDSHAKE
                : new Refusal.OtherFounding(confirmedId, bootstrapId));
      }
    }
    // Call execute() even if the batch held only a handshake. The JVM then loads the request
    // handling classes now, instead of delaying the first requests after this node becomes leader.
    execute(accepted, handshakes);
  }

  private static boolean containsHandshake(List<ClientRequest> batch) {
    for (int i = 0; i < batch.size(); i++) {
      if (batch.get(i) instanceof ClientRequest.Greet) {
        return true;
      }
    }
    return false;
  }

  private void handleHandshake(
      ClientRequest.Greet greet, FoundingId bootstrapId, ClientHandshakes handshakes) {
    FoundingId pinned = greet.pinned();
    if (pinned == null || pinned.equals(bootstrapId)) {
      handshakes.record(greet.group(), bootstrapId);
      replies.add(new ClientReply.Founded(greet.id(), bootstrapId, limits.maxCommandBytes()));
      runtime.membershipPublisher().subscribe(handshakes, replies);
    } else {
      handshakes.forget(greet.group());
      refuse(greet.id(), new Refusal.OtherFounding(pinned, bootstrapId));
    }
  }

  private void execute(List<ClientRequest> batch, ClientHandshakes handshakes) {
    List<RemoteProposal> proposals = new ArrayList<>(batch.size());
    List<RemoteQuery> queries = new ArrayList<>(0);
    for (ClientRequest request : batch) {
      switch (request) {
        case ClientRequest.Command command -> {
          Refusal invalid = validate(command.command(), handshakes.submitter());
          if (invalid != null) {
            refuse(command.id(), invalid);
          } else {
            RemoteProposal proposal =
                proposal(command, EntryType.SESSION_COMMAND, command.session(), command.command());
            traces.startTrace(proposal, command.trace());
            if (validator.checkLevel(command.command()) == null) {
              proposals.add(proposal);
            } else {
              validator.proposeIfLevelAllows(
                  proposal, command.command(), deadline(command), proposal::refused);
            }
          }
        }
        case ClientRequest.Query query -> queries.add(new RemoteQuery(query));
        case ClientRequest.OpenSession open -> {
          Payload opening = new SessionOpening(open.key(), handshakes.name()).payload();
          proposals.add(proposal(open, EntryType.SESSION_OPEN, null, opening));
        }
        case ClientRequest.CloseSession close ->
            proposals.add(
                proposal(request, EntryType.SESSION_CLOSE, close.session(), Payload.EMPTY));
        case ClientRequest.Greet _ -> throw new AssertionError("process() answers handshakes");
      }
    }
    UserCodeGuard.clearInterrupt("the command codec");
    submitOrRefuse(proposals, some -> runtime.propose(some, true), RemoteProposal::refused);
    submitOrRefuse(queries, some -> runtime.read(some, true), RemoteQuery::refused);
  }

  /// Submits all calls together. If the node is overloaded, submits the longest prefix that fits
  /// and refuses the rest.
  private static <T> void submitOrRefuse(
      List<T> calls,
      Function<List<T>, @Nullable Refusal> submitter,
      BiConsumer<T, Refusal> refuser) {
    Refusal refusal = calls.isEmpty() ? null : submitter.apply(calls);
    int from = 0;
    if (refusal instanceof Refusal.Overloaded && calls.size() > 1) {
      refusal = submitter.apply(calls.subList(0, 1));
      while (refusal == null && ++from < calls.size()) {
        refusal = submitter.apply(calls.subList(from, from + 1));
      }
    }
    if (refusal != null) {
      for (T call : calls.subList(from, calls.size())) {
        refuser.accept(call, refusal);
      }
    }
  }

  private RemoteProposal proposal(
      ClientRequest request, EntryType type, @Nullable SessionHeader session, Payload payload) {
    return new RemoteProposal(request.id(), type, session, payload, deadline(request));
  }

  private long deadline(ClientRequest request) {
    return nowNanos + Math.min(request.timeoutNanos(), limits.proposalTimeout().toNanos());
  }

  /// Returns when to refuse a query that has not started. A client never resends a query to escape
  /// a live node, so a member with a stuck state machine must release the reads that others can
  /// serve.
  private long startDeadline(ClientRequest.Query query) {
    long deadline = deadline(query);
    return query.mode().needsLeader() || query.mode() instanceof ReadMode.AtLeast
        ? deadline
        : nowNanos + Math.min(deadline - nowNanos, limits.electionTimeout().toNanos());
  }

  private @Nullable Refusal validate(Payload command, Submitter submitter) {
    int bytes = command.length();
    return bytes > limits.maxCommandBytes()
        ? new Refusal.Invalid(
            "a command of " + bytes + " bytes exceeds maxCommandBytes=" + limits.maxCommandBytes())
        : validator.check(command, submitter);
  }

  private void refuse(long id, Refusal refusal) {
    runtime.refusals().count(refusal);
    LeaderView view = runtime.view();
    replies.add(new ClientReply.Refused(id, refusal, view.leader(), view.leaderAddress()));
  }

  /// A proposal from a remote client. Its outcome is written to the connection's reply buffer.
  private final class RemoteProposal extends Proposal {
    private final long id;

    RemoteProposal(
        long id,
        EntryType type,
        @Nullable SessionHeader session,
        Payload payload,
        long deadlineNanos) {
      super(type, session, payload, deadlineNanos, replies);
      this.id = id;
    }

    @Override
    protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {
      traces.finishTrace(this, null);
      replies.add(new ClientReply.Done(id, index, encoded == null ? Payload.EMPTY : encoded));
    }

    @Override
    protected void refused(Refusal refusal) {
      traces.finishTrace(this, refusal);
      refuse(id, refusal);
    }

    @Override
    protected void unknown(String reason) {
      traces.finishTrace(this, reason);
      replies.add(new ClientReply.Unknown(id, reason));
    }

    @Override
    protected void replyLost(String reason) {
      traces.finishTrace(this, reason);
      replies.add(new ClientReply.Unknown(id, reason, true));
    }
  }

  /// A query from a remote client. It is decoded and executed on the thread that runs the state
  /// machine, unless its handler uses a view.
  private final class RemoteQuery extends Query {
    private final long id;
    private final long timeoutNanos;
    private final WatchProtocol.@Nullable Request watch;
    private final Callable<Payload> call;

    /// Whether the topic was registered for this read alone, before its handler ran on a view.
    private boolean ownsRegistration;

    private @Nullable Refusal notRegistered;

    RemoteQuery(ClientRequest.Query request) {
      super(request.mode(), request.query().length(), startDeadline(request), replies);
      this.id = request.id();
      this.timeoutNanos = request.timeoutNanos();
      this.isWatch = decoder.isWatch(request.query());
      this.watch = isWatch ? WatchProtocol.decode(request.query()) : null;
      this.call = decoder.prepare(watch == null ? request.query() : watch.query(), watch);
    }

    @Override
    protected @Nullable ViewCall<?, ?> view() {
      return call instanceof ViewCall<?, ?> view ? view : null;
    }

    @Override
    protected void onStarted() {
      // Commands are applied while a handler runs on a view, and their signals must not be missed.
      if (watch != null && watch.waitNanos() > 0 && view() != null) {
        ownsRegistration = !runtime.watches().isRegistered(replies.connection(), watch.topic());
        notRegistered = register(watch);
      }
    }

    private @Nullable Refusal register(WatchProtocol.Request watch) {
      RemoteWatch waiting = new RemoteWatch(runtime, decoder, limits, replies, watch);
      return runtime
          .watches()
          .register(group, replies, watch.topic(), watch.waitNanos(), waiting.recheck);
    }

    @Override
    protected boolean isAbandoned(long now) {
      // The timeout in an AtLeast request limits only the wait for the index, and is far shorter
      // than the time for which its client waits.
      return replies.connection().hasEnded()
          || (!(mode instanceof ReadMode.AtLeast) && now - nowNanos >= timeoutNanos);
    }

    @Override
    protected Answer run(long lastApplied) {
      try {
        Refusal bufferFull = replies.checkCapacity();
        if (bufferFull != null) {
          return refusal(bufferFull);
        }
        return isWatch ? answerOrRegister(lastApplied) : answer(call.call(), lastApplied);
      } catch (Exception | Error e) {
        Refusal why = UserCodeRefusals.queryFailure(runtime, e);
        // After Unconfirmed, a client goes to the leader, which may be this damaged replica.
        return refusal(
            !mode.needsLeader() && why instanceof Refusal.Unconfirmed unreadable
                ? new Refusal.NotServed(unreadable.detail())
                : why);
      }
    }

    private Answer answerOrRegister(long lastApplied) throws Exception {
      if (watch == null) {
        return refusal(new Refusal.Invalid("the request of the watch is malformed"));
      } else if (watch.waitNanos() == WatchProtocol.RELEASE_WAIT_NANOS) {
        runtime.watches().release(replies.connection(), watch.topic());
        return answer(WatchProtocol.REGISTERED, lastApplied);
      }
      Payload reply = call.call();
      Refusal why = null;
      if (reply.equals(WatchProtocol.REGISTERED)) {
        why = view() == null ? register(watch) : notRegistered;
      } else if (ownsRegistration) {
        runtime.watches().release(replies.connection(), watch.topic());
      }
      return why == null ? answer(reply, lastApplied) : refusal(why);
    }

    private Answer answer(Payload reply, long index) {
      Refusal tooLarge = replies.checkReplySize(reply.length());
      return tooLarge != null
          ? refusal(tooLarge)
          : new Answer(() -> replies.add(new ClientReply.Done(id, index, reply)), reply.length());
    }

    private Answer refusal(Refusal why) {
      return new Answer(() -> refused(why), 0);
    }

    @Override
    protected void refused(Refusal refusal) {
      // A client retries TimedOut on the same node, and Unconfirmed on another.
      refuse(
          id,
          !mode.needsLeader() && refusal instanceof Refusal.TimedOut late
              ? new Refusal.Unconfirmed(late.detail())
              : refusal);
    }
  }
}
