"""What runs on the nodes. It needs only the standard library of Python 3.6. scripts/lintScripts.ts has its layers."""
