package io.bowline.raft.testkit.upgrade;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Loads a private copy of all Bowline classes, to represent one build. Other classes come from the
 * parent loader.
 */
final class Build extends ClassLoader {
  static final String OURS = "io.bowline.";

  private final @Nullable Path changed;

  /**
   * Creates a loader. Classes in the given directory, if it is not null, override those on the
   * class path.
   */
  Build(String name, @Nullable Path changed) {
    super(name, Build.class.getClassLoader());
    this.changed = changed;
  }

  /** Instantiates the given build's version of {@code type}. */
  static Object make(ClassLoader build, Class<?> type) {
    try {
      Constructor<?> constructor = build.loadClass(type.getName()).getDeclaredConstructor();
      constructor.setAccessible(true);
      return constructor.newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(build.getName() + " cannot instantiate " + type, e);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (!name.startsWith(OURS)) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    String file = name.replace('.', '/') + ".class";
    try (InputStream in =
        changed != null && Files.exists(changed.resolve(file))
            ? Files.newInputStream(changed.resolve(file))
            : Objects.requireNonNull(getParent()).getResourceAsStream(file)) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = in.readAllBytes();
      return defineClass(name, bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }
}
