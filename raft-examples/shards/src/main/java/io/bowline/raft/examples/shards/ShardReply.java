package io.bowline.raft.examples.shards;

import io.bowline.raft.model.Codec;

/// A shard's reply. `isHere` is false if the shard does not hold the requested hash slot, or holds
/// it at another epoch (each move of a slot starts a new epoch).
record ShardReply(boolean isHere, String value, ShardRequest.Page page) {
  static final Codec<ShardReply> CODEC = JsonCodecs.codec(ShardReply.class);
  static final ShardReply ELSEWHERE = new ShardReply(false, "", ShardRequest.Page.NONE);

  static ShardReply of(String value) {
    return new ShardReply(true, value, ShardRequest.Page.NONE);
  }
}
