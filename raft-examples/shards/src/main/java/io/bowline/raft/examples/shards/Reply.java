package io.bowline.raft.examples.shards;

import io.bowline.raft.model.Codec;

/**
 * The answer of a shard. {@code isHere} is false if the slot is not served here, or not at that
 * epoch.
 */
record Reply(boolean isHere, String value, Request.Page page) {
  static final Codec<Reply> CODEC = Json.codec(Reply.class);
  static final Reply ELSEWHERE = new Reply(false, "", Request.Page.NONE);

  static Reply of(String value) {
    return new Reply(true, value, Request.Page.NONE);
  }
}
