package io.bowline.raft.testkit.junit.conformance;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Transports that break one rule on purpose. */
final class WrongTransports {
  /** Makes one. */
  interface Maker {
    LoopbackTransport make(LoopbackNet net, @Nullable String address);
  }

  /**
   * One of them.
   *
   * @param what it does wrong
   * @param seenBy the tests of the kit that must refuse it; all others must let it pass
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
              "forgets a flag",
              WrongMessages.ForgetsAFlag::new,
              "eachKindOfMessageArrivesAsItWasUnderItsSender"),
          wrong("cuts large payloads", WrongMessages.CutsPayloads::new, "entriesArriveByteForByte"),
          wrong(
              "drops a frame that is over the peer's batches",
              WrongMessages.DropsLargeFrames::new,
              "aFrameIsTakenWhateverThePeersBatches"),
          wrong(
              "lets every thousandth overtake",
              WrongMessages.LetsOvertake::new,
              "messagesOfAConnectionArriveInOrderAndOnce"),
          wrong(
              "loses what a second thread sends",
              WrongMessages.LosesOfThreads::new,
              "threadsMaySendAtTheSameTime"),
          wrong(
              "drops what is sent in a callback",
              WrongMessages.DropsInCallbacks::new,
              "aHandlerMayAnswerFromWithinItsCall"),
          wrong(
              "needs an address for replies",
              WrongMessages.RepliesByAddress::new,
              "repliesTakeTheConnectionOnWhichThePeerAsks"),
          wrong(
              "adds peers and forgets none",
              WrongMessages.ForgetsNobody::new,
              "nothingIsSentToWhomTheHostDoesNotKnow"),
          wrong(
              "mixes the numbers of hellos",
              WrongStreams.MixesNumbers::new,
              "theHandshakeComesBeforeAnythingElse"),
          wrong(
              "hands over what nobody let in",
              WrongStreams.OpensAllGates::new,
              "nothingPassesBeforeItIsAdmitted"),
          wrong(
              "answers whoever has the name",
              WrongStreams.GoesByName::new,
              "anAnswerGoesToTheDirectoryThatAsked",
              "anotherDirectorysHelloDisplacesNothing"),
          wrong(
              "keeps the older stream beside the newer",
              WrongStreams.KeepsOlder::new,
              "aNewerStreamOfADirectoryClosesTheOlder"),
          wrong(
              "resets nobody",
              WrongStreams.ResetsNobody::new,
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "resets whoever has the name",
              WrongStreams.ResetsByName::new,
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "forgets hellos that came long ago",
              WrongStreams.ForgetsHellos::new,
              "aHelloOfAGroupThatIsServedLaterIsHandedOver"),
          wrong(
              "knows one address",
              WrongStreams.KnowsOneAddress::new,
              "aPeerIsFoundUnderItsNextAddress"),
          wrong(
              "knows no clusters",
              WrongStreams.KnowsNoClusters::new,
              "theWrongClusterIsRefusedAndBothSidesSayWhy"),
          wrong(
              "refuses and says nothing",
              WrongStreams.SaysNothing::new,
              "theWrongClusterIsRefusedAndBothSidesSayWhy",
              "whomTheHandlerRefusesPassesNothingUntilItIsWelcome",
              "theDialerRefusesAsWell",
              "whoAnswersInPlaceOfAnotherIsRefused",
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "asks nobody again who has refused",
              WrongStreams.AsksOnce::new,
              "whomTheHandlerRefusesPassesNothingUntilItIsWelcome"),
          wrong(
              "does not say what the dialer refuses",
              WrongStreams.TellsOneSide::new,
              "theDialerRefusesAsWell"),
          wrong(
              "talks to whoever answers",
              WrongStreams.TalksToAnybody::new,
              "whoAnswersInPlaceOfAnotherIsRefused"),
          wrong("mixes groups", WrongMessages.MixesGroups::new, "groupsAreKeptApart"),
          wrong(
              "keeps closed groups",
              WrongStreams.KeepsGroups::new,
              "aClosedGroupPassesNothingAndARestartedOneIsConnectedAnew"),
          wrong(
              "does not dial again who has hung up",
              (net, address) -> new WrongStreams.DialsOnce(net, address, false),
              "aPeerThatRestartsIsFoundAgain",
              "aNewerStreamOfADirectoryClosesTheOlder",
              "aResetEndsThatDirectorysStreamsAndTheyAreDialledAgain"),
          wrong(
              "does not dial again what broke",
              (net, address) -> new WrongStreams.DialsOnce(net, address, true),
              "aConnectionThatBreaksIsMadeAnew"),
          wrong("goes on after close", WrongMessages.GoesOn::new, "nothingIsToldAfterClose"),
          wrong(
              "has one connection for all",
              WrongMessages.OneForAll::new,
              "controlDoesNotWaitBehindEntries"),
          wrong(
              "says that a word is its own",
              WrongWords.UnderTheWrongName::new,
              "aWordNeedsNoHandshakeAndNamesItsSpeaker"),
          wrong("tells a word to anybody", WrongWords.TellsAnybody::new, "aWordForNoPeerIsDropped"),
          wrong("carries short words only", WrongWords.ShortOnly::new, "theLongestWordPasses"),
          wrong(
              "puts words behind entries",
              WrongWords.BehindEntries::new,
              "aWordDoesNotWaitBehindEntries"),
          wrong(
              "lets all wait",
              WrongMessages.LetsAllWait::new,
              "aSlowPeerBoundsTheQueueAndEachDropIsTold"),
          wrong(
              "drops and does not say so",
              WrongMessages.DropsInSilence::new,
              "aSlowPeerBoundsTheQueueAndEachDropIsTold"));

  private WrongTransports() {}

  private static Wrong wrong(String what, Maker maker, String... seenBy) {
    return new Wrong(what, maker, Set.of(seenBy));
  }
}
