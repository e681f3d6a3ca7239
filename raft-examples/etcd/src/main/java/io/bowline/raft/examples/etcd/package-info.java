/// An example store that speaks part of etcd's v3 API (docs/cookbook/etcd.md).
@NullMarked
package io.bowline.raft.examples.etcd;

import org.jspecify.annotations.NullMarked;
