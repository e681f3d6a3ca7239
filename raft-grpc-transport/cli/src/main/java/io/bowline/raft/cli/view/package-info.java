/// A live web view of running groups. [io.bowline.raft.cli.view.Follower] collects status and
/// events through the nodes' admin service, and [io.bowline.raft.cli.view.LiveView] serves them.
@NullMarked
package io.bowline.raft.cli.view;

import org.jspecify.annotations.NullMarked;
