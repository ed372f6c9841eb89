// The cluster's name and color in the header (admin.clusterName and admin.clusterColor).

import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { useLogin } from "./login";

/** Black or white, whichever has more contrast with "#rrggbb". */
function inkOn(color: string): string {
  const [red = 0, green = 0, blue = 0] = [1, 3, 5].map((at) => (parseInt(color.slice(at, at + 2), 16) / 255) ** 2.2);
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue > 0.18 ? "#000" : "#fff";
}

export function ClusterLabel(): JSX.Element | null {
  const { cluster_name: name, cluster_color: color } = useLogin().login ?? {};
  useLayoutEffect(() => {
    const root = document.documentElement;
    root.classList.toggle("colored", Boolean(color));
    root.style.setProperty("--cluster", color ?? "");
    root.style.setProperty("--on-cluster", color ? inkOn(color) : "");
  }, [color]);
  return name ? (
    <bdi class="cluster-name" title={`Cluster: ${name}`}>
      {name}
    </bdi>
  ) : null;
}
