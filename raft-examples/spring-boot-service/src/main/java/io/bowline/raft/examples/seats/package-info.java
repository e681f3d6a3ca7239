/// A Spring Boot service on `RocksService` that reserves seats (docs/spring-boot.md).
@NullMarked
package io.bowline.raft.examples.seats;

import org.jspecify.annotations.NullMarked;
