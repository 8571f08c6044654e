// The settings that `check` passes.
import { join } from 'node:path';

export const programs = process.env.CHASQUI_BIN_DIR;
export const releasedPrograms = process.env.CHASQUI_RELEASED_DIR;
export const proxyName = process.env.CHASQUI_PROXY;
export const folder = process.env.CHASQUI_TEST_DIR;
export const dataFolder = join(folder, 'data');
export const certificate = join(folder, 'certificate.pem');
