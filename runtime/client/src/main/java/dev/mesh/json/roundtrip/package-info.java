/**
 * Checks that a value arrives as it was. Each value of a task leaves through {@link
 * dev.mesh.json.roundtrip.WrittenValue}, and reaches a handler through {@link
 * dev.mesh.json.roundtrip.ReadValue}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.json.roundtrip;

import org.apiguardian.api.API;
