package io.bowline.raft.grpc;

/** The parts that all connections share which a host has accepted. */
final class Lobby {
  final TransportBudget budget;
  final RepeatedWarnings warnings;
  final Origins origins;
  final Room clients;

  /** Of peers and operators. */
  final Room reserve;

  Lobby(TransportBudget budget, boolean isPlaintext, RepeatedWarnings warnings, Scheduler timer) {
    this.budget = budget;
    this.warnings = warnings;
    this.origins = new Origins(budget, isPlaintext, timer::nanoTime);
    this.clients = new Room(budget, timer);
    this.reserve = new Room(budget, timer);
  }
}
