/// Evens out leaderships between hosts. Start with `LeaderBalanceAgent`.
@NullMarked
package io.bowline.raft.host.balance;

import org.jspecify.annotations.NullMarked;
