package io.bowline.raft.testkit.junit.conformance;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Lists the deliberately faulty transports and the conformance tests that must detect each one.
final class FaultyTransports {
  /// Creates a transport on the given loopback network.
  interface Factory {
    LoopbackTransport create(LoopbackNet net, @Nullable String address);
  }

  /// A transport that deliberately violates one conformance rule.
  ///
  /// @param defect a description of the defect
  /// @param detectedBy the conformance tests that must fail; all others must not
  record FaultyTransport(String defect, Factory factory, Set<String> detectedBy) {
    @Override
    public String toString() {
      return defect;
    }
  }

  private static final String STALL_TEST = "stalledPeerDoesNotBlockOthersAndRecoversAfterReset";

  static final FaultyTransport LEAKS_RECEIVE_BUDGET =
      faulty(
          "never frees its budget for received entries",
          FaultyDeliveryTransports.LeaksReceiveBudget::new,
          FaultyTransportsTest.CLUSTER_TEST);

  /// The longest runs come first, so that the others overlap with them.
  static final List<FaultyTransport> ALL =
      List.of(
          LEAKS_RECEIVE_BUDGET,
          faulty(
              "stops dialling an absent peer",
              FaultyConnectionTransports.StopsDialling::new,
              FaultyTransportsTest.REDIAL_TEST),
          faulty(
              "takes an open connection for an answer",
              FaultyConnectionTransports.TakesOpenConnectionForAnswer::new,
              STALL_TEST),
          faulty(
              "has one budget of queued bytes for all peers",
              FaultyDeliveryTransports.SharesQueueBudget::new,
              STALL_TEST),
          faulty(
              "still counts the queued bytes after reset()",
              FaultyDeliveryTransports.StaysFullAfterReset::new,
              STALL_TEST),
          faulty(
              "clears a RequestVote flag",
              FaultyDeliveryTransports.ClearsRequestVoteFlag::new,
              "messagesArriveUnchangedWithCorrectSender"),
          faulty(
              "cannot send snapshot chunks",
              FaultyDeliveryTransports.CannotSendSnapshots::new,
              "messagesArriveUnchangedWithCorrectSender"),
          faulty(
              "loses the remembered boot ID",
              FaultyConnectionTransports.LosesRememberedBootId::new,
              "handshakeMessagesArriveUnchanged"),
          faulty(
              "loses the read mode of a query",
              FaultyClientTransports.LosesReadMode::new,
              "clientRequestsArriveUnchanged"),
          faulty(
              "loses the leader's address in a refusal",
              FaultyClientTransports.LosesLeaderAddress::new,
              "clientRepliesArriveUnchanged"),
          faulty(
              "corrupts large payloads",
              FaultyDeliveryTransports.CorruptsLargePayloads::new,
              "entriesArriveByteForByte"),
          faulty(
              "drops an entry above the peer's batch limit",
              FaultyDeliveryTransports.DropsLargeFrames::new,
              "singleEntryAbovePeerBatchLimitIsDelivered",
              "entryOfMaximumSizeIsDelivered"),
          faulty(
              "reorders the thousandth heartbeat",
              FaultyDeliveryTransports.ReordersHeartbeats::new,
              "messagesOfAConnectionArriveInOrderAndOnce"),
          faulty(
              "loses messages sent from other threads",
              FaultyDeliveryTransports.LosesConcurrentSends::new,
              "concurrentSendsKeepPerThreadOrder"),
          faulty(
              "drops messages sent from a callback",
              FaultyDeliveryTransports.DropsInCallbacks::new,
              "handlerCanReplyInsideCallback"),
          faulty(
              "needs an address for replies",
              FaultyDeliveryTransports.RepliesByAddress::new,
              STALL_TEST,
              "repliesUseInboundConnection"),
          faulty(
              "never removes a peer",
              FaultyDeliveryTransports.KeepsRemovedPeers::new,
              "sendToUnknownPeerFails"),
          faulty(
              "alters the handshake number",
              FaultyConnectionTransports.AltersHandshakeNumber::new,
              "handshakePrecedesRaftMessages",
              "handshakeMessagesArriveUnchanged"),
          faulty(
              "delivers messages before the peer is admitted",
              FaultyConnectionTransports.SkipsAdmissionCheck::new,
              "noMessagesFlowBeforePeerIsAdmitted"),
          faulty(
              "ignores the incarnation when routing",
              FaultyConnectionTransports.RoutesByNodeIdOnly::new,
              "replyGoesToRequestingIncarnation",
              "handshakeFromOtherIncarnationKeepsExistingStreams"),
          faulty(
              "keeps a replaced stream open",
              FaultyConnectionTransports.KeepsOldStream::new,
              "newStreamFromSameReplicaClosesOldStream"),
          faulty(
              "ignores reset()",
              FaultyConnectionTransports.IgnoresReset::new,
              STALL_TEST,
              "admitOnClosedStreamKeepsItsSuccessor",
              "resetClosesAndReconnectsOnlyTargetReplica"),
          faulty(
              "ignores the incarnation in reset()",
              FaultyConnectionTransports.ResetsByNodeIdOnly::new,
              "resetClosesAndReconnectsOnlyTargetReplica"),
          faulty(
              "drops a Hello that arrives before the group opens",
              FaultyConnectionTransports.ForgetsHellos::new,
              "handshakeCompletesWhenGroupOpensLater"),
          faulty(
              "dials only the first address",
              FaultyConnectionTransports.DialsFirstAddressOnly::new,
              "triesNextAddressWhenFirstIsUnreachable",
              "triesNextAddressWhenFirstNeverAnswers"),
          faulty(
              "never times out a dial",
              FaultyConnectionTransports.NeverTimesOutDial::new,
              "triesNextAddressWhenFirstNeverAnswers"),
          faulty(
              "gives all groups the peers of the last one",
              FaultyConnectionTransports.SharesPeersBetweenGroups::new,
              "messagesAreDeliveredOnlyToTheirGroup"),
          faulty(
              "still counts the queued bytes of a broken connection",
              FaultyDeliveryTransports.StaysFullAfterCut::new,
              "fullQueueRecoversAfterStalledStreamBreaks"),
          faulty(
              "keeps a peer's old address",
              FaultyConnectionTransports.KeepsOldAddress::new,
              "followsPeerToNewAddress"),
          faulty(
              "admits a peer on a closed stream",
              FaultyConnectionTransports.AdmitsOnClosedStream::new,
              "admitOnClosedStreamKeepsItsSuccessor"),
          faulty(
              "drops a handshake message when the queue is full",
              FaultyConnectionTransports.DropsHandshakesWhenFull::new,
              "handshakeMessageIsNotDroppedByFullQueue"),
          faulty(
              "ignores the cluster ID",
              FaultyConnectionTransports.IgnoresClusterId::new,
              "clusterMismatchIsRejectedAndLoggedOnBothSides"),
          faulty(
              "does not log rejections",
              FaultyConnectionTransports.DoesNotLogRefusals::new,
              "clusterMismatchIsRejectedAndLoggedOnBothSides",
              "rejectedPeerCannotSendUntilHandlerAdmitsIt",
              "dialingSideCanRejectHandshake",
              "peerWithUnexpectedNodeIdIsRejected",
              "resetClosesAndReconnectsOnlyTargetReplica"),
          faulty(
              "never retries a rejected handshake",
              FaultyConnectionTransports.NeverRetriesHandshake::new,
              "rejectedPeerCannotSendUntilHandlerAdmitsIt"),
          faulty(
              "does not log rejections by the dialer",
              FaultyConnectionTransports.DoesNotLogDialerRefusals::new,
              "dialingSideCanRejectHandshake"),
          faulty(
              "does not verify the peer's node ID",
              FaultyConnectionTransports.IgnoresNodeId::new,
              "peerWithUnexpectedNodeIdIsRejected"),
          faulty(
              "delivers messages to the wrong group",
              FaultyDeliveryTransports.MixesGroups::new,
              "messagesAreDeliveredOnlyToTheirGroup"),
          faulty(
              "ignores closeGroup()",
              FaultyConnectionTransports.IgnoresCloseGroup::new,
              "closedGroupReceivesNothingUntilReopened"),
          faulty(
              "does not reconnect after the peer closes the connection",
              (net, address) -> new FaultyConnectionTransports.DialsOnce(net, address, false),
              STALL_TEST,
              "reconnectsAfterPeerRestart",
              "followsPeerToNewAddress",
              "admitOnClosedStreamKeepsItsSuccessor",
              "newStreamFromSameReplicaClosesOldStream",
              "resetClosesAndReconnectsOnlyTargetReplica"),
          faulty(
              "does not reconnect after the connection breaks",
              (net, address) -> new FaultyConnectionTransports.DialsOnce(net, address, true),
              "reconnectsAfterConnectionBreaks",
              "fullQueueRecoversAfterStalledStreamBreaks"),
          faulty(
              "calls the handler after close()",
              FaultyDeliveryTransports.DeliversAfterClose::new,
              "handlerIsNotCalledAfterClose"),
          faulty(
              "sends heartbeats and entries on one connection",
              FaultyDeliveryTransports.SingleConnection::new,
              "stalledEntriesDoNotBlockHeartbeats"),
          faulty(
              "reports the receiver as the sender of a host message",
              FaultyHostMessageTransports.ReportsWrongSender::new,
              "hostMessageNeedsNoHandshakeAndIdentifiesSender"),
          faulty(
              "sends host messages to the wrong peer",
              FaultyHostMessageTransports.IgnoresRecipient::new,
              "hostMessageToUnknownPeerIsDropped"),
          faulty(
              "drops large host messages",
              FaultyHostMessageTransports.DropsLargeMessages::new,
              "hostMessageOfMaximumSizeIsDelivered"),
          faulty(
              "queues host messages with entries",
              FaultyHostMessageTransports.UsesReplicationStream::new,
              "stalledEntriesDoNotBlockHostMessages"),
          faulty(
              "hides a closed client",
              FaultyClientTransports.HidesClosedClients::new,
              "noticesReachTheClientWithoutARequest"),
          faulty(
              "drops replies that do not fit its queue",
              FaultyClientTransports.DropsLargeReplies::new,
              "repliesToSlowClientAreNotDropped"),
          faulty(
              "never calls writable()",
              FaultyClientTransports.NeverReportsWritable::new,
              "clientIsNotifiedWhenFullQueueDrains"),
          faulty(
              "counts notices as answers",
              FaultyClientTransports.CountsNoticesAsAnswers::new,
              "noticesDoNotCountAsAnswers"),
          faulty(
              "has an unbounded send queue",
              FaultyDeliveryTransports.UnboundedQueue::new,
              "queueForSlowPeerIsBoundedAndReportsDrops"),
          faulty(
              "reports success for dropped messages",
              FaultyDeliveryTransports.DropsSilently::new,
              "queueForSlowPeerIsBoundedAndReportsDrops"));

  private FaultyTransports() {}

  private static FaultyTransport faulty(String defect, Factory factory, String... detectedBy) {
    return new FaultyTransport(defect, factory, Set.of(detectedBy));
  }
}
