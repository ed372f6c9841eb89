"""The image and the Helm chart on a real container engine and a real Kubernetes. test/kubernetes.py runs the cases."""
