/**
 * The Jackson modules of the default mapper, and their helpers for trees and reflection. Begin with
 * {@link dev.mesh.json.modules.PlainValues}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.json.modules;

import org.apiguardian.api.API;
