"""etcd as a pod, or as a part of a Kubernetes distribution. See README.md."""

from .chart import Chart, UpgradedChart
from .k0s import K0s
from .openshift import OpenShift
from .rancher import K3s, Rke2
from .talos import Talos

BY_NAME = {"chart": Chart, "upgraded-chart": UpgradedChart, "k3s": K3s, "rke2": Rke2,
           "k0s": K0s, "talos": Talos, "openshift": OpenShift}
