package io.bowline.raft.testkit.upgrade;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A class path of its own for all classes of this project; the others are shared. */
final class Build extends ClassLoader {
  static final String OURS = "io.bowline.";

  private final @Nullable Path changed;

  /** The classes in that directory stand before those that were built; null for none. */
  Build(String name, @Nullable Path changed) {
    super(name, Build.class.getClassLoader());
    this.changed = changed;
  }

  /** An instance of the class of that name, as that build has it. */
  static Object make(ClassLoader build, Class<?> type) {
    try {
      Constructor<?> constructor = build.loadClass(type.getName()).getDeclaredConstructor();
      constructor.setAccessible(true);
      return constructor.newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(build.getName() + " cannot make " + type, e);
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
