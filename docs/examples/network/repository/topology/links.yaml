entry1: [core1, core2, core3]
entry2: [core3, core4, core5]
