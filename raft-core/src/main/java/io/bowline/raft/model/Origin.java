package io.bowline.raft.model;

/**
 * The operator's wish of which a membership is a step. It stands in the entry, so that whoever
 * leads next knows the wish again when it is repeated (protocol 23).
 *
 * @param readIndex of the newest membership that is no step of this wish
 * @param wish a hash of what was asked
 * @param done whether this is its last step
 */
public record Origin(long readIndex, long wish, boolean done) {
  /** Of a membership that nobody has wished for: a founding record. */
  public static final Origin NONE = new Origin(0, 0, true);
}
