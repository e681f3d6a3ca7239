package io.bowline.raft.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.util.BufferRecycler;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import com.fasterxml.jackson.core.util.RecyclerPool;

/// Lets virtual threads share Jackson's buffers. By default, Jackson keeps a set for each thread,
/// which every virtual thread would allocate anew and hold while it waits for its reply.
enum JsonBufferPool implements RecyclerPool<BufferRecycler> {
  INSTANCE;

  /// Installs the pool in the factory, and so in its later copies.
  static void install(JsonFactory factory) {
    factory.setRecyclerPool(INSTANCE);
  }

  private static RecyclerPool<BufferRecycler> poolOfThisThread() {
    return Thread.currentThread().isVirtual()
        ? JsonRecyclerPools.sharedConcurrentDequePool()
        : JsonRecyclerPools.threadLocalPool();
  }

  @Override
  public BufferRecycler acquireAndLinkPooled() {
    return poolOfThisThread().acquireAndLinkPooled();
  }

  @Override
  public BufferRecycler acquirePooled() {
    return poolOfThisThread().acquirePooled();
  }

  @Override
  public void releasePooled(BufferRecycler buffers) {
    poolOfThisThread().releasePooled(buffers);
  }
}
