/// Lets a wrapper of a state machine keep the optional interfaces of the wrapped object.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.proxy;

import org.jspecify.annotations.NullMarked;
