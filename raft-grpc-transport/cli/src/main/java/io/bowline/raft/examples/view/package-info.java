/**
 * A page that shows running groups. {@link io.bowline.raft.examples.view.LiveView} serves it and
 * what a {@link io.bowline.raft.examples.view.Follower} has found; it knows nodes only by their
 * service for operators.
 */
@NullMarked
package io.bowline.raft.examples.view;

import org.jspecify.annotations.NullMarked;
