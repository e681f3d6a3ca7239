/// A service under test, as the simulator sees it: its replicas, requests and expected replies.
/// Start with `Served`.
@NullMarked
package io.bowline.raft.testkit.service;

import org.jspecify.annotations.NullMarked;
