package dev.mesh.langchain4j;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Lets a tool run as code of the handler instead of as a step. Such a tool may wait for a signal, a
 * vote or a child. It runs again in each replay, so its effects belong in steps of its own.
 *
 * <p>In an exact kind, the model hears of its exceptions as of those of any tool. In other kinds,
 * the model hears only of the failures of these steps, of a {@code PermanentFailure} and of an
 * {@code IllegalArgumentException}. Any other exception ends the attempt, as in the handler itself.
 *
 * <p>Put this on a {@code @Tool} method, on the class that declares such methods, or on the class
 * of a {@code ToolExecutor}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface HandlerCode {}
