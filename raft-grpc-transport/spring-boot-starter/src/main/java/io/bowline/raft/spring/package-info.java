/// Makes a Spring Boot application (3.5 or 4) a member of one Raft group. The application declares
/// a `RocksService` bean and sets [io.bowline.raft.spring.BowlineProperties]; the starter provides
/// node and client beans. A service on the low-level interfaces declares a
/// [io.bowline.raft.spring.Replicated] bean instead. See docs/spring-boot.md.
@NullMarked
package io.bowline.raft.spring;

import org.jspecify.annotations.NullMarked;
