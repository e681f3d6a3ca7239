/**
 * One HTTP service twice: with Spring Boot ({@code BootService}) and in plain Java ({@code
 * PlainService}). Both replicate {@code Visits}.
 */
@NullMarked
package io.bowline.raft.examples.visits;

import org.jspecify.annotations.NullMarked;
