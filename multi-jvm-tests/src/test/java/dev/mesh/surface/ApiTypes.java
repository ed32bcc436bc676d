package dev.mesh.surface;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * The public types of all modules, and their {@link API} status. A type without a status of its own
 * has that of its enclosing type, or else that of its package.
 */
final class ApiTypes {
  static final JavaClasses ALL =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .importPackages("dev.mesh");

  private ApiTypes() {}

  /** Returns the types that programs may rely on, with the deprecated ones. */
  static List<JavaClass> promised() {
    return ALL.stream().filter(type -> status(type) != API.Status.INTERNAL).toList();
  }

  static API.Status status(JavaClass type) {
    if (!type.getModifiers().contains(JavaModifier.PUBLIC)) {
      return API.Status.INTERNAL;
    }
    if (type.isAnnotatedWith(Deprecated.class)) {
      return API.Status.DEPRECATED;
    }
    return type.tryGetAnnotationOfType(API.class)
        .map(API::status)
        .or(() -> type.getEnclosingClass().map(ApiTypes::status))
        .or(() -> packageStatus(type))
        .orElse(API.Status.INTERNAL);
  }

  static Optional<API.Status> packageStatus(JavaClass type) {
    return type.getPackage().tryGetAnnotationOfType(API.class).map(API::status);
  }
}
