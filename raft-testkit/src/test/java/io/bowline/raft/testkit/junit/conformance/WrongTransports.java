package io.bowline.raft.testkit.junit.conformance;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Lists the deliberately faulty transports and the conformance tests that must detect each one. */
final class WrongTransports {
  /** Creates a transport on the given loopback network. */
  interface Maker {
    LoopbackTransport make(LoopbackNet net, @Nullable String address);
  }

  /**
   * A transport that deliberately violates one conformance rule.
   *
   * @param what a description of the defect
   * @param seenBy the conformance tests that must fail; all others must not
   */
  record Wrong(String what, Maker maker, Set<String> seenBy) {
    @Override
    public String toString() {
      return what;
    }
  }

  static final List<Wrong> ALL =
      List.of(
          wrong(
              "clears a RequestVote flag",
              WrongMessages.ForgetsAFlag::new,
              "eachKindOfMessageArrivesAsItWasUnderItsSender"),
          wrong(
              "corrupts large payloads",
              WrongMessages.CutsPayloads::new,
              "entriesArriveByteForByte"),
          wrong(
              "drops an entry above the peer's batch limit",
              WrongMessages.DropsLargeFrames::new,
              "aFrameIsTakenWhateverThePeersBatches"),
          wrong(
              "reorders the thousandth heartbeat",
              WrongMessages.LetsOvertake::new,
              "messagesOfAConnectionArriveInOrderAndOnce"),
          wrong(
              "loses messages sent from other threads",
              WrongMessages.LosesOfThreads::new,
              "threadsMaySendAtTheSameTime"),
          wrong(
              "drops messages sent from a callback",
              WrongMessages.DropsInCallbacks::new,
              "aHandlerMayAnswerFromWithinItsCall"),
          wrong(
              "needs an address for replies",
              WrongMessages.RepliesByAddress::new,
              "repliesTakeTheConnectionOnWhichThePeerAsks"),
          wrong(
              "never removes a peer",
              WrongMessages.ForgetsNobody::new,
              "nothingIsSentToWhomTheHostDoesNotKnow"),
          wrong(
              "alters the handshake number",
              WrongStreams.MixesNumbers::new,
              "theHandshakeComesBeforeAnythingElse"),
          wrong(
              "delivers messages before the peer is admitted",
              WrongStreams.OpensAllGates::new,
              "nothingPassesBeforeItIsAdmitted"),
          wrong(
              "ignores the incarnation when routing",
              WrongStreams.GoesByName::new,
              "anAnswerGoesToTheDirectoryThatAsked",
              "anotherDirectorysHelloDisplacesNothing"),
          wrong(
              "keeps a replaced stream open",
              WrongStreams.KeepsOlder::new,
              "aNewerStreamOfADirectoryClosesTheOlder"),
          wrong(
              "ignores reset()",
              WrongStreams.ResetsNobody::new,
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "ignores the incarnation in reset()",
              WrongStreams.ResetsByName::new,
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "drops a Hello that arrives before the group opens",
              WrongStreams.ForgetsHellos::new,
              "aHelloOfAGroupThatIsServedLaterIsHandedOver"),
          wrong(
              "dials only the first address",
              WrongStreams.KnowsOneAddress::new,
              "aPeerIsFoundUnderItsNextAddress"),
          wrong(
              "ignores the cluster ID",
              WrongStreams.KnowsNoClusters::new,
              "theWrongClusterIsRefusedAndBothSidesSayWhy"),
          wrong(
              "does not log rejections",
              WrongStreams.SaysNothing::new,
              "theWrongClusterIsRefusedAndBothSidesSayWhy",
              "whomTheHandlerRefusesPassesNothingUntilItIsWelcome",
              "theDialerRefusesAsWell",
              "whoAnswersInPlaceOfAnotherIsRefused",
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "never retries a rejected handshake",
              WrongStreams.AsksOnce::new,
              "whomTheHandlerRefusesPassesNothingUntilItIsWelcome"),
          wrong(
              "does not log rejections by the dialer",
              WrongStreams.TellsOneSide::new,
              "theDialerRefusesAsWell"),
          wrong(
              "does not verify the peer's node ID",
              WrongStreams.TalksToAnybody::new,
              "whoAnswersInPlaceOfAnotherIsRefused"),
          wrong(
              "delivers messages to the wrong group",
              WrongMessages.MixesGroups::new,
              "groupsAreKeptApart"),
          wrong(
              "ignores closeGroup()",
              WrongStreams.KeepsGroups::new,
              "aClosedGroupPassesNothingAndARestartedOneIsConnectedAnew"),
          wrong(
              "does not reconnect after the peer closes the connection",
              (net, address) -> new WrongStreams.DialsOnce(net, address, false),
              "aPeerThatRestartsIsFoundAgain",
              "aNewerStreamOfADirectoryClosesTheOlder",
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "does not reconnect after the connection breaks",
              (net, address) -> new WrongStreams.DialsOnce(net, address, true),
              "aConnectionThatBreaksIsMadeAnew"),
          wrong(
              "calls the handler after close()",
              WrongMessages.GoesOn::new,
              "nothingIsToldAfterClose"),
          wrong(
              "sends heartbeats and entries on one connection",
              WrongMessages.OneForAll::new,
              "controlDoesNotWaitBehindEntries"),
          wrong(
              "reports the receiver as the sender of a host message",
              WrongWords.UnderTheWrongName::new,
              "aWordNeedsNoHandshakeAndNamesItsSpeaker"),
          wrong(
              "sends host messages to the wrong peer",
              WrongWords.TellsAnybody::new,
              "aWordForNoPeerIsDropped"),
          wrong("drops large host messages", WrongWords.ShortOnly::new, "theLongestWordPasses"),
          wrong(
              "queues host messages with entries",
              WrongWords.BehindEntries::new,
              "aWordDoesNotWaitBehindEntries"),
          wrong(
              "has an unbounded send queue",
              WrongMessages.LetsAllWait::new,
              "aSlowPeerBoundsTheQueueAndEachDropIsTold"),
          wrong(
              "reports success for dropped messages",
              WrongMessages.DropsInSilence::new,
              "aSlowPeerBoundsTheQueueAndEachDropIsTold"));

  private WrongTransports() {}

  private static Wrong wrong(String what, Maker maker, String... seenBy) {
    return new Wrong(what, maker, Set.of(seenBy));
  }
}
