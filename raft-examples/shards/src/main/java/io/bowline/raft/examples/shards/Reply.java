package io.bowline.raft.examples.shards;

import io.bowline.raft.model.Codec;

/**
 * A shard's reply. {@code isHere} is false if the shard does not hold the requested hash slot, or
 * holds it at another epoch (each move of a slot starts a new epoch).
 */
record Reply(boolean isHere, String value, Request.Page page) {
  static final Codec<Reply> CODEC = Json.codec(Reply.class);
  static final Reply ELSEWHERE = new Reply(false, "", Request.Page.NONE);

  static Reply of(String value) {
    return new Reply(true, value, Request.Page.NONE);
  }
}
