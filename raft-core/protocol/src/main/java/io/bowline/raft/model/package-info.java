/**
 * The value types of the API. An application starts with these:
 *
 * <ul>
 *   <li>{@link io.bowline.raft.model.Outcome} is the result of every write and read.
 *   <li>{@link io.bowline.raft.model.Codec} converts commands and replies to bytes.
 *   <li>{@link io.bowline.raft.model.Membership} lists the members of a group.
 *   <li>{@link io.bowline.raft.model.ReadMode} says how fresh a read must be.
 * </ul>
 *
 * <p>The types are immutable unless documented otherwise, and depend on no other package.
 */
@NullMarked
package io.bowline.raft.model;

import org.jspecify.annotations.NullMarked;
