# In a folder of its own: beside the library, Pulumi would make a package of its own out of the components that the library exports.
runtime:
  name: nodejs
  options:
    typescript: false
