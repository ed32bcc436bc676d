/**
 * Replays the histories in {@code runtime/recordings}, which the Java workers of the releases have
 * written. Begin with {@code RecordingsTest}.
 */
package dev.mesh.recorded;
