package io.bowline.raft.harness.upgrade;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Loads a private copy of all Bowline classes, so that two versions of the library can run in one
/// JVM. Other classes come from the parent loader.
final class BuildClassLoader extends ClassLoader {
  static final String PROJECT_PACKAGE_PREFIX = "io.bowline.";

  private final @Nullable Path overrides;

  /// Creates a loader. Classes in the given directory, if it is not null, override those on the
  /// class path.
  BuildClassLoader(String name, @Nullable Path overrides) {
    super(name, BuildClassLoader.class.getClassLoader());
    this.overrides = overrides;
  }

  /// Instantiates the given build's version of `type`.
  static Object instantiate(ClassLoader build, Class<?> type) {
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
    if (!name.startsWith(PROJECT_PACKAGE_PREFIX)) {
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
        overrides != null && Files.exists(overrides.resolve(file))
            ? Files.newInputStream(overrides.resolve(file))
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
