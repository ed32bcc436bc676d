package dev.mesh.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Import;

/**
 * Gives the context of a {@code SpringBootTest} a mesh of its own: one peer, on free ports, with a
 * temporary folder that is deleted when the context closes. The application's folder, seeds and
 * ports are ignored, and its other settings apply. Tests that share a context share its mesh.
 *
 * <p>With the client starter, the application reaches that peer over HTTP, and its URL and keys are
 * ignored. The test then needs {@code mesh-testkit} or {@code mesh-server}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@Import(TemporaryMesh.class)
public @interface AutoConfigureTestMesh {}
