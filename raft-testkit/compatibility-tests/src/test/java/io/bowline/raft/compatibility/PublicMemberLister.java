package io.bowline.raft.compatibility;

import static java.util.stream.Collectors.joining;

import com.google.common.reflect.ClassPath.ClassInfo;
import com.google.common.reflect.TypeToken;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.asm.ClassReader;

/**
 * Lists the public and protected members of exported types.
 *
 * <p>Inherited members are listed under each exported subtype, so renaming an internal superclass
 * leaves the listing unchanged. An internal type that a signature names is different, because
 * compiled programs refer to it. It is listed under {@link #INTERNAL}, with its enum constants.
 */
final class PublicMemberLister {
  static final String INTERNAL = "internal ";

  private static final String PREFIX = "io.bowline.raft.";
  private static final Pattern OWN_TYPE = Pattern.compile("io\\.bowline\\.raft(\\.[\\w$]+)+");

  /**
   * Types that user code handles exhaustively, case by case. Adding a case to one of them is
   * therefore a breaking change.
   */
  private static final Set<Class<?>> EXHAUSTIVE = Set.of(Outcome.class, Refusal.class);

  private final Set<String> packages;
  private final Set<Class<?>> internalTypesInSignatures = new HashSet<>();

  PublicMemberLister(Set<String> exportedPackages) {
    packages = exportedPackages;
  }

  ApiListing list(List<ClassInfo> classes) throws IOException {
    ApiListing listing = new ApiListing();
    for (ClassInfo info : classes) {
      try {
        if (packages.contains(info.getPackageName()) && isPublic(info) && isExported(info.load())) {
          listing.facts(info.getName()).addAll(describe(info.load()));
        }
      } catch (NoClassDefFoundError e) {
        throw new IllegalStateException(
            "cannot list %s: add the library that contains %s to the class path of these tests"
                .formatted(info.getName(), e.getMessage()),
            e);
      }
    }
    for (Class<?> type : internalTypesInSignatures) {
      Set<String> facts = listing.facts(INTERNAL + type.getName());
      Stream.of(type.getFields())
          .filter(Field::isEnumConstant)
          .forEach(constant -> facts.add(constant.getName()));
    }
    return listing;
  }

  /** Does not load the class, because an internal class may need a library that is missing. */
  private static boolean isPublic(ClassInfo info) throws IOException {
    return Modifier.isPublic(new ClassReader(info.asByteSource().read()).getAccess());
  }

  List<String> describe(Class<?> type) {
    List<String> facts = new ArrayList<>();
    facts.add(access(type.getModifiers()) + kind(type) + typeParameters(type.getTypeParameters()));
    List<Constructor<?>> constructors =
        Stream.of(type.getDeclaredConstructors()).filter(PublicMemberLister::isOffered).toList();
    constructors.forEach(
        constructor ->
            facts.add(access(constructor.getModifiers()) + signature("new", constructor)));
    if (!constructors.isEmpty() && !Modifier.isAbstract(type.getModifiers())) {
      facts.add("instantiable");
    }
    boolean extensible =
        !Modifier.isFinal(type.getModifiers())
            && !type.isSealed()
            && (type.isInterface() || !constructors.isEmpty());
    if (extensible) {
      facts.add("extensible");
    }
    addSupertypes(type, facts);
    for (Member member : members(type)) {
      if (member instanceof Method method) {
        addMethod(method, extensible, facts);
      } else if (member instanceof Field field) {
        facts.add(modifiers(field, true) + field.getName() + ": " + name(field.getGenericType()));
      }
    }
    if (EXHAUSTIVE.contains(type)) {
      for (Class<?> subtype : type.getPermittedSubclasses()) {
        facts.add(ApiListing.REQUIRES + "handling " + subtype.getSimpleName());
      }
    }
    if (type.isRecord()) {
      addDefaults(type, facts);
    }
    return facts;
  }

  private static List<Member> members(Class<?> type) {
    List<Member> members = new ArrayList<>(List.of(type.getMethods()));
    members.addAll(List.of(type.getFields()));
    Set<String> overridden = new HashSet<>();
    for (Class<?> owner = type; owner != null && isOwn(owner); owner = owner.getSuperclass()) {
      members.addAll(List.of(owner.getDeclaredFields()));
      for (Method method : owner.getDeclaredMethods()) {
        if (!method.isSynthetic()
            && overridden.add(method.getName() + List.of(method.getParameterTypes()))) {
          members.add(method);
        }
      }
    }
    return members.stream().filter(PublicMemberLister::isOffered).toList();
  }

  private void addMethod(Method method, boolean extensible, List<String> facts) {
    String signature = signature(method.getName(), method);
    if (Set.of("equals(Object)", "hashCode()", "toString()").contains(signature)) {
      return;
    }
    // Leave out methods inherited from JDK types, because they vary with the JDK version. Listing
    // the supertype already covers them.
    if (isOwn(method.getDeclaringClass())) {
      facts.add(
          modifiers(method, extensible) + signature + ": " + name(method.getGenericReturnType()));
    }
    if (method.getDefaultValue() != null) {
      facts.add(
          "default "
              + signature
              + " = "
              + Arrays.deepToString(new Object[] {method.getDefaultValue()}));
    } else if (extensible && Modifier.isAbstract(method.getModifiers())) {
      facts.add(ApiListing.REQUIRES + "implementing " + signature);
    }
  }

  private void addSupertypes(Class<?> type, List<String> facts) {
    for (TypeToken<?> supertype : TypeToken.of(type).getTypes()) {
      Class<?> raw = supertype.getRawType();
      boolean implied =
          raw == type
              || raw == Object.class
              || raw == Record.class
              || (type.isEnum() && !isOwn(raw));
      if (!implied && (!isOwn(raw) || isExported(raw))) {
        facts.add("extends " + name(supertype.getType()));
      }
    }
  }

  /** Adds the scalar values of a configuration record's {@code defaults()}. */
  private static void addDefaults(Class<?> type, List<String> facts) {
    if (Stream.of(type.getMethods()).noneMatch(method -> method.getName().equals("defaults"))) {
      return;
    }
    try {
      Object defaults = type.getMethod("defaults").invoke(null);
      for (RecordComponent component : type.getRecordComponents()) {
        Class<?> valueType = component.getType();
        if (valueType.isPrimitive() || valueType.isEnum() || valueType == Duration.class) {
          facts.add(
              "default " + component.getName() + " = " + component.getAccessor().invoke(defaults));
        }
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read the defaults of " + type, e);
    }
  }

  private String signature(String name, Executable member) {
    String parameters = names(member.getGenericParameterTypes());
    Type[] exceptions = member.getGenericExceptionTypes();
    return name
        + typeParameters(member.getTypeParameters())
        + "("
        + (member.isVarArgs() ? parameters.replaceFirst("\\[]$", "...") : parameters)
        + ")"
        + (exceptions.length == 0 ? "" : " throws " + names(exceptions));
  }

  private String typeParameters(TypeVariable<?>[] variables) {
    return variables.length == 0
        ? ""
        : Stream.of(variables)
            .map(variable -> variable + " extends " + names(variable.getBounds()))
            .map(text -> text.replaceFirst(" extends Object$", ""))
            .collect(joining(", ", "<", ">"));
  }

  private String names(Type[] types) {
    return Stream.of(types).map(this::name).collect(joining(", "));
  }

  private String name(Type type) {
    return OWN_TYPE
        .matcher(type.getTypeName())
        .replaceAll(match -> Matcher.quoteReplacement(shortName(match.group())))
        .replace("java.lang.", "");
  }

  private String shortName(String className) {
    try {
      Class<?> type = Class.forName(className, false, PublicMemberLister.class.getClassLoader());
      if (!isExported(type) && !type.getPackageName().equals(ApiScanner.PROTOBUF_PACKAGE)) {
        internalTypesInSignatures.add(type);
      }
      return className.substring(PREFIX.length());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("a signature names the missing class " + className, e);
    }
  }

  private boolean isExported(Class<?> type) {
    return packages.contains(type.getPackageName())
        && isVisible(type.getModifiers())
        && (type.getEnclosingClass() == null || isExported(type.getEnclosingClass()));
  }

  private static boolean isOwn(Class<?> type) {
    return type.getName().startsWith(PREFIX);
  }

  private static boolean isOffered(Member member) {
    return isVisible(member.getModifiers()) && !member.isSynthetic();
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static String access(int modifiers) {
    return Modifier.isProtected(modifiers) ? "protected " : "";
  }

  private static String modifiers(Member member, boolean includeFinal) {
    int mask = Modifier.PROTECTED | Modifier.STATIC | (includeFinal ? Modifier.FINAL : 0);
    return (Modifier.toString(member.getModifiers() & mask) + " ").stripLeading();
  }

  private static String kind(Class<?> type) {
    if (type.isInterface()) {
      return type.isAnnotation() ? "annotation" : "interface";
    }
    if (type.isEnum()) {
      return "enum";
    }
    return type.isRecord() ? "record" : "class";
  }
}
