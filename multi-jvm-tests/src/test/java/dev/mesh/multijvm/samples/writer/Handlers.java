package dev.mesh.multijvm.samples.writer;

import dev.mesh.Mesh;
import java.util.function.BiConsumer;

/** The classes with handlers that {@code make-sample} leaves out for an older release. */
enum Handlers {
  UNTYPED("SampleWorkflows"),
  TYPED("SampleTypedWorkflows"),
  EXACT("SampleExactWorkflows");

  private final String className;

  Handlers(String className) {
    this.className = className;
  }

  boolean isCompiled() {
    return Handlers.class.getResource(className + ".class") != null;
  }

  /** Registers the handlers at a peer, for one phase. */
  @SuppressWarnings("unchecked") // the class is not on every release's class path
  void register(Mesh mesh, String phase) {
    try {
      Class.forName(Handlers.class.getPackageName() + "." + className)
          .asSubclass(BiConsumer.class)
          .getConstructor()
          .newInstance()
          .accept(mesh, phase);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot load " + className, e);
    }
  }
}
