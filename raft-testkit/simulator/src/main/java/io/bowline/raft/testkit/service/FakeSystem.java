package io.bowline.raft.testkit.service;

import io.bowline.raft.CallPerformer;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Stands in for a system that a service calls, as `ServiceUnderTest.performing` describes.
///
/// @param factory creates the fake of one run
/// @param check gets the fake and an up-to-date replica, and throws if either is wrong
/// @param performers each connects one call table to the fake
/// @param <F> the type of the fake
public record FakeSystem<F>(
    Supplier<F> factory,
    BiConsumer<F, Replica<?, ?>> check,
    List<Function<F, CallPerformer<?, ?>>> performers) {}
