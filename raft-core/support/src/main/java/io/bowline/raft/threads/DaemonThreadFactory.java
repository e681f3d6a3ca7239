package io.bowline.raft.threads;

import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/// Creates daemon threads with the context class loader of the thread that created this factory.
///
/// Pools start threads on demand, from whichever thread submits a task. A new thread would
/// otherwise inherit that caller's class loader, priority and thread-local values, and keep them
/// while it runs other callers' code.
public final class DaemonThreadFactory implements ThreadFactory {
  private final String name;
  private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
  private final int priority = Thread.currentThread().getPriority();

  public DaemonThreadFactory(String name) {
    this.name = name;
  }

  @Override
  public Thread newThread(Runnable task) {
    return configure(new Thread(null, task, name, 0, false));
  }

  /// Sets the daemon flag, class loader and priority of an unstarted thread, and returns it.
  @SuppressWarnings("ThreadPriorityCheck") // only undoes the inherited priority
  public Thread configure(Thread thread) {
    thread.setDaemon(true);
    thread.setContextClassLoader(loader);
    thread.setPriority(priority);
    return thread;
  }
}
