/**
 * Makes a Spring Boot service (3.5 or 4) a member of one group. The service has one bean, a {@link
 * io.bowline.raft.spring.Replicated}, and sets the {@link
 * io.bowline.raft.spring.BowlineProperties}; it is given a node and a client (docs/spring-boot.md).
 */
@NullMarked
package io.bowline.raft.spring;

import org.jspecify.annotations.NullMarked;
