package dev.mesh.protocols.tasks.forms;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The byte that stands for a record in its {@link Family}. The record's components follow it in
 * their order, so a release fixes the code, the types and that order.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Code {
  int value();
}
